"""An OAuth 2.0 server and OpenID provider for trials. Its ID tokens are signed with the client's secret."""
import base64
import hashlib
import hmac
import html
import json
import secrets
import ssl
import threading
import time
from http.server import BaseHTTPRequestHandler, ThreadingHTTPServer
from typing import Any
from urllib.parse import parse_qsl, unquote_plus, urlencode

from directoryservers import run

CLIENT, SECRET, USER = "chappe", "Zq8~s3cret&with=signs+", "relay@demo.example"


def base64url(octets: bytes) -> str:
    return base64.urlsafe_b64encode(octets).decode().rstrip("=")


class TokenServer:
    """Serves HTTPS at `url`, and HTTP on the next port for Dovecot's introspection."""

    def __init__(self, folder: str, port: int) -> None:
        self.url = f"https://127.0.0.1:{port}"
        self.certificate, key = f"{folder}/tokens.crt", f"{folder}/tokens.key"
        run("openssl", "req", "-x509", "-newkey", "rsa:2048", "-nodes", "-keyout", key, "-out", self.certificate,
            "-subj", "/CN=tokens", "-addext", "subjectAltName=IP:127.0.0.1")
        self.lifetime, self.token_octets = 3600, 24
        self.outage: str | None = None  # "hung", "closed" or "503"
        self.tokens: dict[str, float] = {}
        self.refresh_token = secrets.token_hex(16)
        self.secrets = [SECRET, self.refresh_token]
        self.requests = self.refusals = 0
        self.claims: dict[str, Any] = {}
        self.codes: dict[str, dict[str, str]] = {}
        context = ssl.SSLContext(ssl.PROTOCOL_TLS_SERVER)
        context.load_cert_chain(self.certificate, key)
        for number in (port, port + 1):
            listener = Listener(("127.0.0.1", number), Handler)
            listener.owner = self
            if number == port:
                listener.socket = context.wrap_socket(listener.socket, server_side=True, do_handshake_on_connect=False)
            threading.Thread(target=listener.serve_forever, daemon=True).start()

    def introspect(self, token: str) -> dict[str, Any]:
        is_active = self.tokens.get(token, 0) > time.monotonic()
        self.refusals += not is_active
        return {"active": is_active, "username": USER}

    def grant(self, form: dict[str, str]) -> dict[str, Any]:
        if (form.get("client_id"), form.get("client_secret")) != (CLIENT, SECRET):
            return {"error": "invalid_client"}
        token = secrets.token_hex(self.token_octets)
        answer = {"access_token": token, "token_type": "Bearer", "expires_in": self.lifetime}
        if form["grant_type"] == "refresh_token":
            if form["refresh_token"] != self.refresh_token:
                return {"error": "invalid_grant", "error_description": f"{form['refresh_token']} was revoked"}
            answer["refresh_token"] = self.refresh_token = secrets.token_hex(16)
        elif form["grant_type"] == "authorization_code":
            asked = self.codes.pop(form["code"], {})
            challenge = base64url(hashlib.sha256(form["code_verifier"].encode()).digest())
            if (asked.get("code_challenge"), asked.get("redirect_uri")) != (challenge, form["redirect_uri"]):
                return {"error": "invalid_grant"}
            claims = {"iss": self.url, "aud": CLIENT, "exp": int(time.time()) + 60, "nonce": asked["nonce"], **self.claims}
            signed = ".".join(base64url(json.dumps(part).encode()) for part in ({"alg": "HS256"}, claims))
            answer["id_token"] = f"{signed}.{base64url(hmac.digest(SECRET.encode(), signed.encode(), 'sha256'))}"
        self.tokens[token] = time.monotonic() + self.lifetime
        self.secrets += [token[:32], self.refresh_token]
        return answer

    def consent_page(self, query: dict[str, str]) -> str:
        code = secrets.token_hex(16)
        self.codes[code] = query
        page = ""
        for name, result in (("Allow", {"code": code}), ("Deny", {"error": "access_denied"})):
            url = query["redirect_uri"] + "?" + urlencode({"state": query["state"], **result})
            page += f'<p><a href="{html.escape(url)}">{name}</a>'
        return page


class Listener(ThreadingHTTPServer):
    owner: TokenServer

    def handle_error(self, request: Any, client_address: Any) -> None:
        """Trials make clients time out and refuse the certificate."""


class Handler(BaseHTTPRequestHandler):
    server: Listener

    def do_GET(self) -> None:
        owner, (path, _, query) = self.server.owner, self.path.partition("?")
        if path == "/authorize":
            self.answer(200, owner.consent_page(dict(parse_qsl(query))))
        elif path == "/.well-known/openid-configuration":
            self.answer(200, {"issuer": owner.url, "authorization_endpoint": owner.url + "/authorize",
                              "token_endpoint": owner.url + "/token"})
        else:
            self.answer(404, "")

    def do_POST(self) -> None:
        owner = self.server.owner
        form = dict(parse_qsl(self.rfile.read(int(self.headers["Content-Length"])).decode()))
        if self.path == "/introspect":
            self.answer(200, owner.introspect(form["token"]))
            return
        owner.requests += 1
        if basic := self.headers["Authorization"]:
            form["client_id"], form["client_secret"] = map(unquote_plus, base64.b64decode(basic[6:]).decode().split(":"))
        if owner.outage is None:
            answer = owner.grant(form)
            self.answer(400 if "error" in answer else 200, answer)
        elif owner.outage == "503":
            self.answer(503, "<h1>Service Unavailable</h1>")
        elif owner.outage == "hung":
            self.rfile.read(1)

    def answer(self, status: int, body: str | dict[str, Any]) -> None:
        octets = (body if isinstance(body, str) else json.dumps(body)).encode()
        self.send_response(status)
        self.send_header("Content-Type", "text/html" if isinstance(body, str) else "application/json")
        self.send_header("Content-Length", str(len(octets)))
        self.end_headers()
        self.wfile.write(octets)

    def log_message(self, format: str, *args: Any) -> None:
        pass
