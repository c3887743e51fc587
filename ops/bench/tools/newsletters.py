"""HTML mail of about 79 KB in the format of traffic.c. Unlike filler, it compresses only as well as real mail does."""

import base64
import email.utils
import html
import quopri
import random
import re
from collections.abc import Iterator
from pathlib import Path

import mailworld
from mailworld import OWN_DOMAIN, RECIPIENT
from nodeprocess import TREE

OCTETS, DEVIATION_MOST, COUNT, LINE_LONGEST = 79_000, 0.1, 40, 998
MIME_FIELD = re.compile(rb"^Content-(?:Type|Transfer-Encoding):.*\n(?:[ \t].*\n)*", re.I | re.M)
ARTICLE = """<tr><td style="padding:16px 24px;font-family:Helvetica,Arial,sans-serif;font-size:15px;line-height:22px;color:#333333">
<h2 style="margin:0 0 8px;font-size:20px">{title}</h2><p style="margin:0 0 12px">{text}</p>
<a href="https://click.{domain}/{token}" target="_blank" style="color:#0969da;text-decoration:none">Read more</a></td></tr>
"""


def public(listing: Path) -> Iterator[bytes]:
    """The MIME fields and bodies of the HTML messages of that size, without those that have attachments."""
    for message in mailworld.corpus(listing):
        if abs(len(message) / OCTETS - 1) < 2 * DEVIATION_MOST and b"text/html" in message and b"base64" not in message.lower():
            header, _, body = b"\n".join(message.splitlines()).partition(b"\n\n")
            if abs(len(body) / OCTETS - 1) < DEVIATION_MOST and max(map(len, body.splitlines())) <= LINE_LONGEST:
                yield b"".join(MIME_FIELD.findall(header + b"\n")) + b"\n" + body + b"\n"


def model_written() -> Iterator[bytes]:
    """Each has different letters as its articles, and a random token in each link."""
    letters = [letter for path in sorted(Path(TREE, "ops/bench/mail").glob("good-*.txt")) for letter in mailworld.letters(path)]
    chance = random.Random(0)
    for _ in range(COUNT):
        page = b"Content-Type: text/html; charset=utf-8\nContent-Transfer-Encoding: quoted-printable\n\n<html><body><table>\n"
        for letter in chance.sample(letters, len(letters)):
            if len(page) + page.count(b"\n") < OCTETS - len(ARTICLE):
                page += quopri.encodestring(ARTICLE.format(title=html.escape(letter.subject), text=html.escape(letter.body), domain=OWN_DOMAIN,
                                                           token=base64.urlsafe_b64encode(chance.randbytes(48)).decode()).encode())
        yield page + b"</table></body></html>\n"


def records(listing: Path | None) -> list[bytes]:
    if not (contents := list(public(listing) if listing else model_written())):
        raise SystemExit(f"{listing} has no HTML mail of about {OCTETS} octets; give a longer list, or none")
    header = f"From: news@{OWN_DOMAIN}\nTo: {RECIPIENT}\nSubject: News\nDate: {email.utils.formatdate()}\nMIME-Version: 1.0\n".encode()
    return [mailworld.record("127.0.0.1", OWN_DOMAIN, f"news@{OWN_DOMAIN}", (header + each).replace(b"\n", b"\r\n")) for each in contents]
