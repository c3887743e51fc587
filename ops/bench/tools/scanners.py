"""A real clamd with a small database of its own, a real c-icap in front of it, and infected test mail.

scanners.py clamd FOLDER    runs clamd in the foreground, on the socket FOLDER/clamd.sock
scanners.py message         prints a message with the EICAR test file in a zip
"""
import atexit, email.message, email.policy, email.utils, glob, hashlib, io, os, shutil, signal, socket, subprocess, sys
import tarfile, time, zipfile

from nodeprocess import wait_for

# Reversed, so that no virus scanner removes this file. Python would join two halves in its cache of compiled files.
EICAR = bytes(reversed(rb"*H+H$!ELIF-TSET-SURIVITNA-DRADNATS-RACIE$}7)CC7)^P(45XZP\4[PA@%P!O5X"))


def signature(name, octets):
    """A line of an .ndb file: these octets anywhere in any file."""
    return f"{name}:0:*:{octets.hex()}\n"


def zipped(name, octets):
    buffer = io.BytesIO()
    with zipfile.ZipFile(buffer, "w", zipfile.ZIP_DEFLATED) as archive:
        archive.writestr(name, octets)
    return buffer.getvalue()


def message(attachment=None, name="report.bin", text="Here is the report.\n"):
    """`attachment` is octets or another message."""
    mail = email.message.EmailMessage(email.policy.SMTP)
    mail["From"], mail["To"], mail["Subject"] = "alice@client.example", "bob@rcpt.example", "The report"
    mail["Date"], mail["Message-ID"] = email.utils.formatdate(), email.utils.make_msgid(domain="client.example")
    mail.set_content(text)
    if isinstance(attachment, bytes):
        mail.add_attachment(attachment, maintype="application", subtype="octet-stream", filename=name)
    elif attachment:
        mail.add_attachment(attachment)
    return mail


def daily_database(version=1, age_days=0, signatures=""):
    """An unsigned daily.cud that detects EICAR. clamd reports a version and a date only for such a container."""
    built = int(time.time() - age_days * 86400)
    content = (signature("Eicar-Test-Signature", EICAR) + signatures).encode()
    date = time.strftime("%d %b %Y %H-%M +0000", time.gmtime(built))
    header = f"ClamAV-VDB:{date}:{version}:{len(content.splitlines())}:90:X:X:chappe:{built}"
    info = f"{header}\ndaily.ndb:{len(content)}:{hashlib.sha256(content).hexdigest()}\n".encode()
    buffer = io.BytesIO()
    with tarfile.open(fileobj=buffer, mode="w:gz", format=tarfile.USTAR_FORMAT) as archive:
        for name, octets in (("daily.info", info), ("daily.ndb", content)):
            entry = tarfile.TarInfo(name)
            entry.size = len(octets)
            archive.addfile(entry, io.BytesIO(octets))
    return header.encode().ljust(512) + buffer.getvalue()


def installed(name, packages):
    return shutil.which(name, path=os.environ["PATH"] + ":/usr/sbin") or sys.exit(f"{name} is missing. Run: apt install {packages}")


class Daemon:
    def __init__(self, folder, port):
        self.folder, self.port, self.process = os.path.abspath(folder), port, None
        os.makedirs(self.folder, exist_ok=True)
        atexit.register(self.stop)

    def write(self, name, content):
        with open(f"{self.folder}/{name}", "wb") as file:
            file.write(content if isinstance(content, bytes) else content.encode())
        return file.name

    def start(self):
        with open(f"{self.folder}/log", "a") as log:
            self.process = subprocess.Popen(self.command, stdout=log, stderr=log, start_new_session=True)
        wait_for(self.is_up, 60, f"{self.command[0]} (see {self.folder}/log)")
        return self

    def signal(self, number):
        os.killpg(self.process.pid, number)

    def stop(self):
        if self.process and self.process.poll() is None:
            self.signal(signal.SIGKILL)
            self.process.wait()


class Clamd(Daemon):
    def __init__(self, folder, port=None, signatures="", settings=""):
        super().__init__(folder, port)
        self.socket, self.database = f"{self.folder}/clamd.sock", f"{self.folder}/database"
        os.makedirs(self.database, exist_ok=True)
        self.write("database/daily.cud", daily_database(signatures=signatures))
        settings += f"Foreground yes\nLocalSocket {self.socket}\nDatabaseDirectory {self.database}\nTemporaryDirectory {self.folder}\n"
        if port:
            settings += f"TCPAddr 127.0.0.1\nTCPSocket {port}\n"
        self.command = [installed("clamd", "clamav-daemon"), "-c", self.write("clamd.conf", settings)]

    def is_up(self):
        with socket.socket(socket.AF_UNIX) as peer:
            return peer.connect_ex(self.socket) == 0 and peer.send(b"zPING\0") and peer.recv(5) == b"PONG\0"


class CICAP(Daemon):
    """Has the services `avscan` and `virus_scan` with the settings that Debian ships."""

    def __init__(self, folder, port, clamd):
        super().__init__(folder, port)
        modules = glob.glob("/usr/lib/*/c_icap/virus_scan.so") or sys.exit("Run: apt install c-icap libc-icap-mod-virus-scan")
        self.command = [installed("c-icap", "c-icap"), "-N", "-D", "-f", self.write("c-icap.conf", f"""
Port 127.0.0.1:{port}
PidFile {self.folder}/pid
CommandsSocket {self.folder}/commands
ServerLog {self.folder}/server.log
AccessLog {self.folder}/access.log
TmpDir {self.folder}
StartServers 1
ThreadsPerChild 30
ModulesDir {os.path.dirname(modules[0])}
ServicesDir {os.path.dirname(modules[0])}
Module common clamd_mod.so
clamd_mod.ClamdSocket {clamd.socket}
Service antivirus_module virus_scan.so
ServiceAlias avscan virus_scan?allow204=on&sizelimit=off&mode=simple
virus_scan.ScanFileTypes TEXT DATA EXECUTABLE ARCHIVE GIF JPEG MSOFFICE
virus_scan.SendPercentData 5
virus_scan.StartSendPercentDataAfter 2M
virus_scan.MaxObjectSize 5M
""")]

    def is_up(self):
        with socket.socket() as peer:
            return peer.connect_ex(("127.0.0.1", self.port)) == 0


if __name__ == "__main__":
    if len(sys.argv) == 3 and sys.argv[1] == "clamd":
        command = Clamd(sys.argv[2]).command
        os.execv(command[0], command)
    elif sys.argv[1:] == ["message"]:
        sys.stdout.buffer.write(bytes(message(zipped("report.txt", EICAR), "report.zip")))
    else:
        sys.exit(__doc__)
