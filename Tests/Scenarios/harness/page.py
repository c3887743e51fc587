"""A user of a node's web page, in Chromium on a phone. With CHAPPE_SCREENSHOTS=FOLDER, `look` saves each page there."""

import ctypes
import os
import re
import socket

from browser import ENTER, Browser, BrowserError

from .network import HOST
from .waiting import PATIENCE, wait_for

SITE = "http://127.0.0.1:8025"
SETTINGS = {"admin": {"web": {"address": "0.0.0.0:8025", "tls": "false", "proxies": [HOST]}}}
# Faults of a script, and what only the provider would understand.
UNWANTED = r"undefined|\bnull\b|NaN|\[object|operator:\d|xn--|`|\b[a-z]+(?:At|All|Published)\b|\bfilter\.[a-z]|chappe [a-z]"


class Page(Browser):
    def __init__(self, world, node):
        """The browser reaches only loopback, so a reverse proxy leads to the node."""
        proxy = world.path / "page-proxy.cfg"
        proxy.write_text(f"""
            global
              maxconn 100
            listen page
              mode http
              bind 127.0.0.1:8025
              option forwardfor
              option http-server-close
              http-request set-header X-Forwarded-Proto http
              server node {node.host}:8025\n""")
        world.spawn("haproxy", "-q", "-db", "-f", proxy)
        super().__init__(world.folder, 9515)
        world.cleanup.callback(self.stop)
        wait_for(lambda: all(map(listens, [("127.0.0.1", 8025), ("127.0.0.1", 9515), (node.host, 8025)])), "the servers")
        self.start()
        self.call("/timeouts", {"script": PATIENCE * 1000})
        self.resize(375, 700)

    def run(self, script, *arguments):
        """A login loads the page again, which can interrupt a script."""
        try:
            return super().run(script, *arguments)
        except BrowserError as error:
            if not re.search("navigat|unload|context|detached", str(error)):
                raise
            return super().run(script, *arguments)

    def find(self, selector, text=None):
        wait_for(lambda: any(text in (None, each.strip()) for each in self.texts(selector)), f"{selector} {text or ''}")
        return super().find(selector, text)

    def settle(self):
        wait_for(lambda: self.run("return !!document.querySelector('h1:not(.old)') && !document.querySelector('[aria-busy]')"), "the page")

    def mark(self):
        """`settle` then waits for the next page."""
        self.run("document.querySelector('h1').className = 'old'")

    def follow(self, text, within="body"):
        """Clicks a link or a button that draws the page again. One script finds and clicks it, because panels refresh themselves."""
        self.mark()
        script = """const found = [...document.querySelectorAll(arguments[0])].find(each => each.innerText === arguments[1]);
                    found?.click(); return !!found"""
        wait_for(lambda: self.run(script, f"{within} :is(a, button)", text), text)
        self.settle()

    def ask(self, text, within="main"):
        self.click(f"{within} button", text)
        self.find("dialog[open]")

    def save(self, **fields):
        """Fills the open dialog in, and sends it. Returns the error, if there is one."""
        for name, value in fields.items():
            self.type(f"dialog [name={name}]", value, clear=bool(self.texts(f"dialog input[name={name}]")))
        self.mark()
        self.click("dialog button:not([type])")
        wait_for(lambda: self.text("dialog [role=alert], h1:not(.old)").strip(), "the result")
        if error := self.text("dialog [role=alert]"):
            self.errors()
            return error
        return self.settle()

    def log_in(self, name, password, code=None):
        wait_for(lambda: self.run("return document.readyState === 'complete' && !!document.querySelector('[name=account]')"), "the form")
        self.type("[name=account]", name)
        self.type("[name=password]", password + ENTER)
        if code:
            self.find("[name=code]")
            self.type("[name=code]", code() + ENTER)
        self.find("#user button")
        self.settle()
        self.errors()

    def status(self, path):
        """Of a request with the browser's login."""
        status = self.run("return fetch(arguments[0]).then(answer => answer.status)", path)
        self.errors()
        return status

    def look(self, name, *expected):
        """Checks what holds for every page of a customer, and that this one has these texts."""
        wait_for(lambda: all(each in self.text() for each in expected), f"{expected} on {name}")
        assert not re.findall(UNWANTED, re.sub(r"p=\S+", "", self.text())), self.text()
        assert not self.text("[role=alert]") and not self.unnamed()
        assert not [each for each in self.errors() if not re.search(r"status of 40[014]", each)]
        for size, width, height in ("large", 1280, 800), ("small", 375, 700):
            self.resize(width, height)
            if folder := os.environ.get("CHAPPE_SCREENSHOTS"):
                self.screenshot(f"{folder}/{name}-{size}.png", "light")
            assert self.run("return [...document.querySelectorAll('html, .card, dialog')].every(each => each.scrollWidth <= each.clientWidth)"), name

    def scan(self):
        """The text of the QR code, as zbar reads it."""
        side, pixels = self.run("""
            const picture = document.querySelector('.qr'), side = 3 * picture.viewBox.baseVal.width;
            const canvas = new OffscreenCanvas(side, side).getContext('2d');
            canvas.scale(3, 3);
            canvas.fill(new Path2D(picture.firstChild.getAttribute('d')));
            return [side, canvas.getImageData(0, 0, side, side).data.filter((_, index) => index % 4 === 3).join()]""")
        grey, zbar = bytes(255 - int(each) for each in pixels.split(",")), ctypes.CDLL("libzbar.so.0")

        def call(name, *arguments):
            function = zbar[f"zbar_{name}"]
            function.restype = ctypes.c_void_p
            return ctypes.c_void_p(function(*arguments))

        image, scanner = call("image_create"), call("image_scanner_create")
        # All kinds off, and QR (64) on: some random keys may also look like a bar code.
        for kind, is_on in (0, 0), (64, 1):
            call("image_scanner_set_config", scanner, kind, 0, is_on)
        call("image_set_format", image, ctypes.c_ulong(int.from_bytes(b"Y800", "little")))
        call("image_set_size", image, side, side)
        call("image_set_data", image, grey, ctypes.c_ulong(len(grey)), None)
        call("scan_image", scanner, image)
        assert (symbol := call("image_first_symbol", image)), "zbar finds no code"
        return ctypes.string_at(call("symbol_get_data", symbol)).decode()


def listens(address):
    with socket.socket() as probe:
        return probe.connect_ex(address) == 0
