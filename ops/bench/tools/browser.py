"""Headless Chromium, driven through chromedriver's WebDriver protocol. It can reach only 127.0.0.1."""
import base64, json, os, signal, subprocess, urllib.error, urllib.request

from nodeprocess import wait_for

ELEMENT = "element-6066-11e4-a52e-4f735466cecf"
TAB, ENTER, ESCAPE = "\ue004", "\ue007", "\ue00c"
direct = urllib.request.build_opener(urllib.request.ProxyHandler({}))


class BrowserError(Exception):
    pass


class Browser:
    def __init__(self, folder, port):
        self.address, self.profile = f"http://127.0.0.1:{port}", folder / "browser"
        with open(folder / "chromedriver.log", "w") as log:
            self.driver = subprocess.Popen(["chromedriver", f"--port={port}"], stdout=log, stderr=log, start_new_session=True)

    def start(self):
        def is_ready():
            try:
                return self.call("/status")["ready"]
            except OSError:
                return False
        wait_for(is_ready, 30, "chromedriver")
        arguments = ["--headless=new", "--disable-gpu", "--disable-dev-shm-usage", "--no-proxy-server", "--hide-scrollbars",
                     "--disable-background-networking", "--disable-component-update", f"--user-data-dir={self.profile}",
                     "--host-resolver-rules=MAP * ~NOTFOUND, EXCLUDE 127.0.0.1"]
        if os.geteuid() == 0:
            arguments.append("--no-sandbox")  # Chromium does not start as root with its sandbox
        wanted = {"goog:chromeOptions": {"args": arguments}, "goog:loggingPrefs": {"browser": "ALL", "performance": "ALL"}}
        self.address += "/session/" + self.call("/session", {"capabilities": {"alwaysMatch": wanted}})["sessionId"]
        self.resize(1280, 800)

    def stop(self):
        """Ends chromedriver's process group, which includes the browser."""
        os.killpg(self.driver.pid, signal.SIGKILL)
        self.driver.wait()

    def call(self, path, body=None):
        data = None if body is None else json.dumps(body).encode()
        try:
            with direct.open(urllib.request.Request(self.address + path, data, {"Content-Type": "application/json"}), timeout=120) as answer:
                return json.load(answer)["value"]
        except urllib.error.HTTPError as error:
            raise BrowserError(json.load(error)["value"]["message"].splitlines()[0]) from None

    def devtools(self, command, **parameters):
        return self.call("/goog/cdp/execute", {"cmd": command, "params": parameters})

    def open(self, url):
        self.call("/url", {"url": url})

    def run(self, script, *arguments):
        """The value that the script returns. A promise is awaited."""
        return self.call("/execute/sync", {"script": script, "args": arguments})

    def texts(self, selector):
        return self.run("return [...document.querySelectorAll(arguments[0])].map(each => each.innerText)", selector)

    def text(self, selector="body"):
        return "\n".join(self.texts(selector))

    def find(self, selector, text=None):
        """Waits for the first element that matches, and has exactly this text."""
        script = "return [...document.querySelectorAll(arguments[0])].find(each => !arguments[1] || each.textContent.trim() === arguments[1])"
        return wait_for(lambda: self.run(script, selector, text), 20, f"{selector} {text or ''}")[ELEMENT]

    def click(self, selector, text=None):
        self.call(f"/element/{self.find(selector, text)}/click", {})

    def type(self, selector, keys, clear=False):
        """For a file field, `keys` is the path."""
        element = self.find(selector)
        if clear:
            self.call(f"/element/{element}/clear", {})
        self.call(f"/element/{element}/value", {"text": keys})

    def press(self, keys):
        """Sends keys to whatever has the focus."""
        actions = [{"type": kind, "value": key} for key in keys for kind in ("keyDown", "keyUp")]
        self.call("/actions", {"actions": [{"type": "key", "id": "keyboard", "actions": actions}]})

    def errors(self):
        """The console's errors and warnings since the last call."""
        return [entry["message"] for entry in self.call("/se/log", {"type": "browser"}) if entry["level"] in ("SEVERE", "WARNING")]

    def requests(self):
        """The URL and the body of each request since the last call."""
        messages = [json.loads(entry["message"])["message"] for entry in self.call("/se/log", {"type": "performance"})]
        sent = [each["params"]["request"] for each in messages if each["method"] == "Network.requestWillBeSent"]
        return [(each["url"], each.get("postData", "")) for each in sent]

    def unnamed(self):
        """The roles of the controls and pictures for which a screen reader has no name."""
        roles = ("button", "link", "textbox", "combobox", "checkbox", "image", "dialog", "heading")
        return [node["role"]["value"] for node in self.devtools("Accessibility.getFullAXTree")["nodes"]
                if not node["ignored"] and node["role"]["value"] in roles and not node.get("name", {}).get("value")]

    def resize(self, width, height):
        self.devtools("Emulation.setDeviceMetricsOverride", width=width, height=height, deviceScaleFactor=1, mobile=False)

    def screenshot(self, path, scheme):
        """The whole page, in the colour scheme `light` or `dark`."""
        self.devtools("Emulation.setEmulatedMedia", features=[{"name": "prefers-color-scheme", "value": scheme}])
        width, height = self.run("return [innerWidth, document.documentElement.scrollHeight]")
        clip = {"x": 0, "y": 0, "width": width, "height": height, "scale": 1}
        with open(path, "wb") as file:
            file.write(base64.b64decode(self.devtools("Page.captureScreenshot", captureBeyondViewport=True, clip=clip)["data"]))
