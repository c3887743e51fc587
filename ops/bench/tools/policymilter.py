#!/usr/bin/python3
"""A milter on libmilter whose behaviour the test chooses: policymilter.py SOCKET

The HELO name, the sender, a recipient or the subject names what it does.
"""
import os
import sys
import time

import Milter


class Policy(Milter.Base):
    def connect(self, name, family, address):
        self.client = address[0]
        return Milter.CONTINUE

    def act(self, word):
        if word == "die":
            os._exit(1)
        if word == "hang":
            time.sleep(60)
        if word == "reject":
            self.setreply("554", "5.7.9", "100%% against our policy")
        return {"reject": Milter.REJECT, "tempfail": Milter.TEMPFAIL, "discard": Milter.DISCARD,
                "accept": Milter.ACCEPT}.get(word, Milter.CONTINUE)

    def hello(self, name):
        return self.act(name.split(".")[0])

    def envfrom(self, path, *parameters):
        self.subject, self.size = "", 0
        return self.act(path[1:].split("@")[0])

    def envrcpt(self, path, *parameters):
        return self.act(path[1:].split("@")[0])

    def header(self, name, value):
        if name == "Subject":
            self.subject = value
        return Milter.CONTINUE

    def body(self, piece):
        self.size += len(piece)
        return Milter.CONTINUE

    def eom(self):
        word, _, argument = self.subject.partition(" ")
        self.addheader("X-Policy", f"{self.client} {self.size}")
        if word == "headers":
            self.chgheader("Subject", 1, "changed")
            self.chgheader("X-Secret", 1, "")
            self.addheader("X-First", "one\n\ttwo", 0)
        if word == "long":
            self.addheader("X-Long", " ".join(["word"] * 600))
        if word == "body":
            self.replacebody(b".new line\r\n" * int(argument))
        if word == "envelope":
            self.chgfrom("<other@client.example>")
            self.delrcpt("<bob@demo.example>")
            self.addrcpt("<archive@demo.example>")
        if word == "quarantine":
            self.quarantine("for the legal department")
        return self.act(word)


Milter.factory = Policy
Milter.runmilter("policy", sys.argv[1], 600)
