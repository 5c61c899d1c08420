"""Speaks ManageSieve in the order of Thunderbird's Sieve add-on. Arguments: CA file, port, user, password."""
import base64
import hashlib
import hmac
import re
import socket
import ssl
import sys

ca, port, user, password = sys.argv[1:]
connection = socket.create_connection(("127.0.0.1", int(port)))
stream = connection.makefile("rb")


def line():
    text = stream.readline()
    assert text, "the server has hung up"
    size = re.search(rb"\{(\d+)\}\r\n", text)
    return (text + stream.read(int(size[1])) + stream.readline() if size else text).decode()


def answer(status="OK"):
    lines = [line()]
    while not lines[-1].startswith(("OK", "NO", "BYE")):
        lines.append(line())
    assert lines[-1].startswith(status), lines
    return "".join(lines)


def send(text):
    connection.sendall(text.encode() + b"\r\n")


def ask(text, status="OK"):
    send(text)
    return answer(status)


def literal(text):
    return "{%d+}\r\n%s" % (len(text.encode()), text)


def b64(data):
    return base64.b64encode(data).decode()


def mac(key, text):
    return hmac.digest(key, text.encode(), "sha256")


def scram(secret, status):
    ours = f"n={user},r=fyko+d2lbbFgONRv9qkxdawL"
    send('AUTHENTICATE "SCRAM-SHA-256" "%s"' % b64(b"n,," + ours.encode()))
    theirs = base64.b64decode(line()).decode()
    nonce, salt, rounds = (field[2:] for field in theirs.split(","))
    salted = hashlib.pbkdf2_hmac("sha256", secret.encode(), base64.b64decode(salt), int(rounds))
    key, final = mac(salted, "Client Key"), f"c=biws,r={nonce}"
    signed = f"{ours},{theirs},{final}"
    proof = bytes(a ^ b for a, b in zip(key, mac(hashlib.sha256(key).digest(), signed)))
    said = ask('"%s"' % b64(f"{final},p={b64(proof)}".encode()), status)
    return '(SASL "%s")' % b64(b"v=" + b64(mac(mac(salted, "Server Key"), signed)).encode()) in said


assert '"STARTTLS"' in answer()
ask("STARTTLS")
connection = ssl.create_default_context(cafile=ca).wrap_socket(connection, server_hostname="localhost")
stream = connection.makefile("rb")
assert ask("CAPABILITY") == answer()  # the add-on asks without waiting for the list that comes by itself
assert not scram("wrong", "NO")
assert scram(password, "OK")

script = 'require "fileinto";\r\nif header :contains "subject" "hóa đơn" { fileinto "Hóa đơn"; }\r\n'
assert "line 2: " in ask("CHECKSCRIPT " + literal(script[:50]), "NO")  # it checks while one types
ask("CHECKSCRIPT " + literal(script))
ask('PUTSCRIPT "mới" ' + literal(script))
ask('SETACTIVE "mới"')
ask('RENAMESCRIPT "mới" "bộ lọc"')
assert '"bộ lọc" ACTIVE' in ask("LISTSCRIPTS")
assert script in ask('GETSCRIPT "bộ lọc"')
ask("NOOP")
ask('SETACTIVE ""')
ask('DELETESCRIPT "bộ lọc"')
ask("LOGOUT")
