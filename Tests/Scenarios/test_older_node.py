"""The command beside a node of 0.3.0 that still runs after an upgrade of the package."""

import http.server
import json
import socketserver
import threading


def test_dropped_sends_no_tenant_to_a_node_that_would_ignore_it(world):
    posted = []

    class OlderNode(http.server.BaseHTTPRequestHandler):
        """Like 0.3.0, it refuses an unknown filter of the queue, and ignores unknown fields in a body."""

        def do_GET(self):
            if self.path.startswith("/v1/queue?") and "tenant=" in self.path:
                return self.answer(400, code="badRequest", message="there is no filter tenant")
            self.answer(200, entries=[])

        def do_POST(self):
            posted.append(self.rfile.read(int(self.headers["Content-Length"])))
            self.answer(200, entries=[], changed={}, unanswered={})

        def answer(self, status, **fields):
            self.send_response_only(status)
            self.end_headers()
            self.wfile.write(json.dumps({"schema": 1} | fields).encode())

    node = world.machine()
    with socketserver.UnixStreamServer(str(node.socket), OlderNode) as server:
        threading.Thread(target=server.serve_forever, daemon=True).start()
        for words in ["ls"], ["recover", "--reason", "scenario"], ["purge", "--reason", "scenario"]:
            done = node.run("dropped", *words, "--tenant", "acme", "--socket", node.socket)
            assert done.returncode != 0 and "no filter tenant" in done.stderr and not posted, done
        node.run("dropped", "ls", "--socket", node.socket)
        assert posted
        server.shutdown()
