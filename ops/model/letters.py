"""Reads model-written mail, and composes messages from it.

A message begins with a line `== KIND | FROM | SUBJECT`. KIND is `good` or `spam`, or the name of a kind of fraud.
`[text](url)` in the body is a link. Each message becomes plain text, HTML or both, whatever its kind, so that the model
learns nothing from the form. These lines in a body are attachments; they need qrencode and the Python packages reportlab
and pillow:

  @qr png|inline NAME CONTENT      @qr pdf NAME CONTENT | TEXT      @pdf NAME TEXT
  @file NAME SOURCE                @zip NAME INNER-NAME SOURCE
"""

import html
import mimetypes
import re
import sys
import warnings
import zlib
from collections.abc import Iterator
from dataclasses import dataclass
from email.headerregistry import Address
from email.message import EmailMessage
from email.policy import SMTP
from email.utils import formatdate
from pathlib import Path

sys.path.insert(0, str(Path(__file__).resolve().parents[1] / "bench/tools"))
import wrapped
from attachments import zipped

warnings.filterwarnings("ignore", module="PIL")

RECIPIENT = "jdoe@example.net"
RECEIVED = 1_780_000_000
LINK = re.compile(r"\[([^\]]+)\]\((https?://[^)\s]+)\)")


@dataclass
class Letter:
    kind: str
    author: Address
    subject: str
    body: str


def letters(path: Path) -> Iterator[Letter]:
    for block in re.split(r"^== ", path.read_text(encoding="utf-8"), flags=re.MULTILINE)[1:]:
        title, _, body = block.partition("\n")
        fields = re.fullmatch(r"([\w-]+) \| (.*?) ?<(\S+@\S+)> \| ?(.*)", title)
        if not fields:
            sys.exit(f"{path}: expected `== KIND | NAME <ADDRESS> | SUBJECT`, found `== {title}`")
        kind, name, address, subject = fields.groups()
        yield Letter(kind, Address(name, addr_spec=address), subject, body.strip() + "\n")


def compose(letter: Letter, name: str) -> EmailMessage:
    message = EmailMessage(policy=SMTP)
    message["From"], message["To"], message["Subject"] = letter.author, RECIPIENT, letter.subject
    message["Date"], message["Message-ID"] = formatdate(RECEIVED), f"<{name}@{letter.author.domain}>"
    if re.match(r"(re|aw|r|sv|odp):", letter.subject, re.IGNORECASE) and letter.kind == "good":
        message["In-Reply-To"] = message["References"] = f"<{name}@example.net>"
    files = [line for line in letter.body.splitlines() if line.startswith(("@qr ", "@pdf ", "@file ", "@zip "))]
    body = "\n".join(line for line in letter.body.splitlines() if line not in files) + "\n"
    plain = LINK.sub(r"\1: \2", body)
    lines = LINK.sub(r'<a href="\2">\1</a>', html.escape(body, quote=False)).splitlines()
    page = "<html><body>\n" + "".join(f"<p>{line}</p>\n" for line in lines) + "</body></html>\n"
    form = zlib.crc32(body.encode()) % 4
    if form == 0:
        message.set_content(page, subtype="html", cte="quoted-printable")
    else:
        message.set_content(plain, cte="quoted-printable")
    if form > 1:
        message.add_alternative(page, subtype="html", cte="quoted-printable")
        message.set_boundary(f"part-{name}")
    for line in files:
        attach(message, line)
    return message


def attach(message: EmailMessage, line: str) -> None:
    kind, _, rest = line.partition(" ")
    form, _, rest = rest.partition(" ") if kind == "@qr" else ("", "", rest)
    name, _, rest = rest.partition(" ")
    if form == "pdf":
        url, _, text = rest.partition(" | ")
        content = wrapped.pdfs(url, text)["qr-image.pdf" if len(url) % 2 else "qr-drawn.pdf"]
    elif form:
        content = wrapped.code(rest)
    elif kind == "@pdf":
        content = wrapped.pdf(lambda page: None, rest)
    elif kind == "@zip":
        inner, _, source = rest.partition(" ")
        content = zipped({inner: source.encode()})
    else:
        content = rest.encode()
    main, _, sub = (mimetypes.guess_type(name)[0] or "application/octet-stream").partition("/")
    message.add_attachment(content, main, sub, filename=name, disposition="inline" if form == "inline" else "attachment")
