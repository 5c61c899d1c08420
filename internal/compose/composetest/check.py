"""Reads one message in hex per line, and prints their parts and defects as JSON."""
import base64
import json
import re
import sys
from email import errors, message, parser, policy
from typing import Any

STRICT: Any = policy.strict


class Part(message.EmailMessage):
    def get_content_maintype(self) -> str:
        # Keeps the parser out of attached messages, whose defects are their authors'.
        attached = self.get_content_type() in ("message/rfc822", "message/global", "message/global-headers")
        return "application" if attached else super().get_content_maintype()


def read_field(name: str, raw: str, defects: list[str]) -> Any:
    text = raw.encode("ascii", "surrogateescape").decode("utf-8")
    value = STRICT.header_fetch_parse(name, text)
    # RFC 6532 allows UTF-8 in a local part, which has no other form. Nothing else needs 8 bits.
    defects += [f"{name}: {d!r}" for d in value.defects if not isinstance(d, errors.NonASCIILocalPartDefect)]
    if not text.isascii() and not re.sub(r"[^\s<@]*[^\x00-\x7f][^\s<@]*@[^\s>]+", "", text).isascii():
        defects.append(f"{name}: 8-bit text")
    for line in f"{name}: {text}".split("\r\n"):
        if not line.strip() or len(line) > 76 and re.search(r"=\?[\w-]+\?[bqBQ]\?\S*\?=", line):
            defects.append(f"{name}: a blank line, or a long line with an encoded word")
    if name in ("references", "in-reply-to"):
        for one in text.split():
            defects += [f"{name}: {d!r}" for d in STRICT.header_factory("message-id", one).defects]
    return value


def read(part: Any, defects: list[str], may_be_8bit: bool = True) -> dict[str, Any]:
    header = {}
    for name, raw in part.raw_items():
        value = read_field(name.lower(), raw, defects)
        if name.lower() in header and value.max_count == 1:
            defects.append(f"{name}: repeated")
        header[name.lower()] = str(value)
    kind, encoding = part.get_content_type(), header.get("content-transfer-encoding", "7bit").lower()
    encoded = encoding in ("base64", "quoted-printable")
    if encoded and re.match("multipart/|message/(?!global)", kind) or encoding == "8bit" and not may_be_8bit:
        defects.append(f"{kind}: cannot be {encoding} here")
    out = dict(Header=header, Type=kind, Filename=part.get_filename())
    if kind.startswith("multipart/"):
        out["Parts"] = [read(p, defects, encoding == "8bit") for p in part.get_payload()]
        return out
    if part.is_multipart():  # the groups of fields in a report
        body = "".join(value for group in part.get_payload() for _, value in group.raw_items())
    else:
        body = part.get_payload()
        content = part.get_payload(decode=True)
        out["Content"] = base64.b64encode(content).decode()
        if kind in ("text/plain", "text/html") and not part.is_attachment():
            content.decode(part.get_content_charset("ascii"))
    if encoding != "8bit" and not body.isascii() or encoded and re.search(r"(?m)^[^\r\n]{77}", body):
        defects.append(f"{kind}: the content is not {encoding}")
    return out


def check(raw: bytes) -> dict[str, Any]:
    out, defects = {}, []
    if not raw.endswith(b"\r\n") or re.search(rb"(?m)\x00|\r(?!\n)|(?<!\r)\n|^[^\r\n]{999}", raw):
        defects.append("NUL, a wrong line end, or a line over 998 bytes")
    try:
        out = read(parser.BytesParser(Part, policy=STRICT).parsebytes(raw), defects)
        required = ["from", "date"] + ["mime-version"] * ("content-type" in out["Header"])
        defects += [f"{name}: missing" for name in required if name not in out["Header"]]
    except Exception as e:  # the strict policy raises defects
        defects.append(repr(e))
    return dict(out, Defects=defects)


json.dump([check(bytes.fromhex(line)) for line in sys.stdin], sys.stdout)
