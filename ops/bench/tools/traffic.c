// traffic SINK-PORT: the clients and the next hop of a relay under test. It is in C to leave the cores to the relay.
//
// Each line of input starts one run:     FILE PORT FIRST COUNT SESSIONS STRANGERS [TEXT...]
// When its mail has arrived, it prints:  ACCEPTED ARRIVED MARKED SECONDS
//
// FILE holds messages, each as a line "CLIENT-ADDRESS HELO SENDER RECIPIENT OCTETS" and the octets that follow DATA.
// After the last message comes the first again. If STRANGERS is 1, each message has its own connection with a full
// STARTTLS handshake. A message is marked if it arrives with every TEXT near its start.
// With 0 SESSIONS there is one, which pauses until each message has arrived and the relay has come to rest.
//
// A flood is one more kind of input:     flood FILE PORT RATE SESSIONS SECONDS [TEXT...]
// After SECONDS, it prints its totals:   OFFERED ACCEPTED DEFERRED FAILED ARRIVED MARKED
//
// It opens RATE connections a second, however slow the relay is, unless SESSIONS are open. They stay open during the next
// line, which must be a flood of the same FILE. Each has one message and a new address in 11.0.0.0/8; every tenth uses
// STARTTLS. The message's number replaces each "########".
#define _GNU_SOURCE
#include <arpa/inet.h>
#include <err.h>
#include <netinet/tcp.h>
#include <openssl/ssl.h>
#include <pthread.h>
#include <signal.h>
#include <stdatomic.h>
#include <stdbool.h>
#include <string.h>
#include <sys/epoll.h>
#include <sys/ioctl.h>
#include <unistd.h>

enum { BUFFER_OCTETS = 65536, START_OCTETS = 16384, PATIENCE_SECONDS = 120, TEXTS_MOST = 3, REST_MICROSECONDS = 5000 };
enum { NUMBER_DIGITS = 8, FLOOD_TLS_EVERY = 10, FLOOD_TICK_MICROSECONDS = 4000, STACK_OCTETS = 512 << 10 };

struct message { char address[16], helo[256], sender[320], recipient[320], *data; size_t octets; };
struct peer { int socket; SSL *tls; bool is_deferred; size_t from, to; char buffer[BUFFER_OCTETS]; };
union offer { struct { int socket; unsigned number; }; uint64_t packed; };

static struct message *messages;
static int message_count, port, end, strangers, text_count, greetings;
static bool one_by_one, is_flood;
static char texts[TEXTS_MOST][64];
static atomic_int next, accepted, arrived, marked, deferred, failed;
static SSL_CTX *tls_context;

static double now(void) {
    struct timespec time;
    clock_gettime(CLOCK_MONOTONIC, &time);
    return time.tv_sec + time.tv_nsec / 1e9;
}

static struct sockaddr_in endpoint(const char *address, int port) {
    return (struct sockaddr_in){.sin_family = AF_INET, .sin_port = htons(port), .sin_addr = {inet_addr(address)}};
}

static int new_socket(const char *address, int port) {
    int result = socket(AF_INET, SOCK_STREAM, 0);
    struct sockaddr_in own = endpoint(address, port);
    setsockopt(result, IPPROTO_TCP, TCP_NODELAY, &(int){1}, sizeof(int));
    if (is_flood) setsockopt(result, IPPROTO_IP, IP_BIND_ADDRESS_NO_PORT, &(int){1}, sizeof(int));
    if (bind(result, &own, sizeof own)) err(1, "cannot bind to %s:%d", address, port);
    return result;
}

static bool put(struct peer *peer, const char *data, ssize_t octets) {
    return (peer->tls ? SSL_write(peer->tls, data, octets) : write(peer->socket, data, octets)) == octets;
}

static bool fill(struct peer *peer) {
    peer->to -= peer->from;
    memmove(peer->buffer, peer->buffer + peer->from, peer->to);
    peer->from = 0;
    char *space = peer->buffer + peer->to;
    int room = BUFFER_OCTETS - peer->to;
    int count = peer->tls ? SSL_read(peer->tls, space, room) : read(peer->socket, space, room);
    if (count > 0) peer->to += count;
    return count > 0;
}

// Consumes the buffer up to the end of `text`, if it is there.
static bool pass(struct peer *peer, const char *text) {
    char *found = memmem(peer->buffer + peer->from, peer->to - peer->from, text, strlen(text));
    if (found) peer->from = found - peer->buffer + strlen(text);
    return found;
}

static char *next_line(struct peer *peer) {
    do {
        char *line = peer->buffer + peer->from;
        if (pass(peer, "\n")) return line;
    } while (fill(peer));
    return NULL;
}

// The clients

static bool good_reply(struct peer *peer) {
    char *line;
    while ((line = next_line(peer)) && line[3] == '-') {}
    peer->is_deferred = line && line[0] == '4';
    if (is_flood && peer->is_deferred) return false;
    if (!line) warnx("the relay did not reply");
    else if (line[0] > '3') warnx("%.*s", (int)strcspn(line, "\r\n"), line);
    return line && line[0] <= '3';
}

static bool command(struct peer *peer, const char *text) { return put(peer, text, strlen(text)) && good_reply(peer); }

// If the connection fails, so does the first read.
static int dial(const char *from, bool waits) {
    struct sockaddr_in relay = endpoint("127.0.0.1", port);
    int socket = new_socket(from, 0);
    if (!waits) ioctl(socket, FIONBIO, &(int){1});
    connect(socket, &relay, sizeof relay);
    return socket;
}

static bool open_session(struct peer *peer, const struct message *message, bool uses_tls) {
    char hello[300];
    snprintf(hello, sizeof hello, "EHLO %s\r\n", message->helo);
    if (peer->socket < 0) peer->socket = dial(message->address, true);
    setsockopt(peer->socket, SOL_SOCKET, SO_RCVTIMEO, &(struct timeval){PATIENCE_SECONDS, 0}, sizeof(struct timeval));
    if (!good_reply(peer) || !command(peer, hello)) return false;
    if (!uses_tls) return true;
    if (!command(peer, "STARTTLS\r\n")) return false;
    peer->tls = SSL_new(tls_context);
    SSL_set_fd(peer->tls, peer->socket);
    return SSL_connect(peer->tls) == 1 && command(peer, hello);
}

static void close_session(struct peer *peer, bool is_good) {
    if (is_good) command(peer, "QUIT\r\n");
    if (is_good && peer->tls) SSL_shutdown(peer->tls);
    SSL_free(peer->tls);
    close(peer->socket);
    peer->tls = NULL;
    peer->socket = -1;
    peer->from = peer->to = 0;
}

static bool transact(struct peer *peer, const struct message *message) {
    char envelope[700];
    snprintf(envelope, sizeof envelope, "MAIL FROM:<%s>\r\nRCPT TO:<%s>\r\nDATA\r\n", message->sender, message->recipient);
    return command(peer, envelope) && good_reply(peer) && good_reply(peer)
        && put(peer, message->data, message->octets) && good_reply(peer);
}

static void await_arrivals(void) {
    for (double limit = now() + PATIENCE_SECONDS; arrived < accepted && now() < limit;) usleep(2000);
}

static void *client(void *unused) {
    struct peer peer = {.socket = -1};
    for (int number; (number = next++) < end;) {
        const struct message *message = &messages[number % message_count];
        bool is_good = (peer.socket >= 0 || open_session(&peer, message, strangers)) && transact(&peer, message);
        accepted += is_good;
        if (strangers || !is_good) close_session(&peer, is_good);
        if (one_by_one) {
            await_arrivals();
            usleep(REST_MICROSECONDS);
        }
    }
    if (peer.socket >= 0) close_session(&peer, true);
    return unused;
}

static void insert_number(char *text, size_t octets, unsigned number) {
    char digits[16];
    snprintf(digits, sizeof digits, "%0*u", NUMBER_DIGITS, number);
    for (char *at = text; (at = memmem(at, text + octets - at, "########", NUMBER_DIGITS));) memcpy(at, digits, NUMBER_DIGITS);
}

static void *flood_client(void *argument) {
    union offer offer = {.packed = (intptr_t)argument};
    unsigned number = offer.number;
    struct peer peer = {.socket = offer.socket};
    ioctl(peer.socket, FIONBIO, &(int){0});
    struct message message = messages[number % message_count];
    insert_number(message.helo, strlen(message.helo), number);
    insert_number(message.sender, strlen(message.sender), number);
    bool is_good = open_session(&peer, &message, number % FLOOD_TLS_EVERY == 0);
    if (is_good) {
        message.data = memcpy(malloc(message.octets), message.data, message.octets);
        insert_number(message.data, message.octets, number);
        is_good = transact(&peer, &message);
        free(message.data);
    }
    ++*(is_good ? &accepted : peer.is_deferred ? &deferred : &failed);
    close_session(&peer, is_good);
    return NULL;
}

// The next hop

static bool receive_message(struct peer *peer) {
    static const char last_line[] = "\r\n.\r\n";
    bool is_whole;
    do {
        if (!fill(peer)) return false;
    } while (!(is_whole = pass(peer, last_line)) && peer->to < START_OCTETS);
    bool is_marked = true;
    for (int i = 0; i < text_count; i++) is_marked &= memmem(peer->buffer, peer->to, texts[i], strlen(texts[i])) != NULL;
    for (; !is_whole; is_whole = pass(peer, last_line)) {
        peer->from = peer->to - strlen(last_line);
        if (!fill(peer)) return false;
    }
    marked += is_marked;
    arrived++;
    return true;
}

static void *sink_session(void *socket) {
    struct peer peer = {.socket = (intptr_t)socket};
    FILE *replies = fdopen(peer.socket, "w");
    fputs("220 sink.example\r\n", replies);
    for (char *line; (peer.from < peer.to || !fflush(replies)) && (line = next_line(&peer));) {
        if (!strncmp(line, "DATA", 4)) {
            fputs("354 send\r\n", replies);
            if (fflush(replies) || !receive_message(&peer)) break;
            fputs("250 accepted\r\n", replies);
        } else if (!strncmp(line, "EHLO", 4)) {
            fputs("250-sink.example\r\n250-8BITMIME\r\n250-SMTPUTF8\r\n250 PIPELINING\r\n", replies);
        } else {
            fputs(strncmp(line, "QUIT", 4) ? "250 ok\r\n" : "221 bye\r\n", replies);
        }
    }
    fclose(replies);
    return NULL;
}

static pthread_t spawn(void *(*work)(void *), intptr_t argument) {
    pthread_t thread;
    pthread_attr_t options;
    pthread_attr_init(&options);
    pthread_attr_setstacksize(&options, STACK_OCTETS);
    if (pthread_create(&thread, &options, work, (void *)argument)) errx(1, "cannot start a thread");
    pthread_attr_destroy(&options);
    return thread;
}

static void *sink(void *listener) {
    for (int socket; (socket = accept((intptr_t)listener, NULL, NULL)) >= 0;) pthread_detach(spawn(sink_session, socket));
    err(1, "cannot accept a connection");
}

// The runs

static void load(const char *path) {
    while (message_count) free(messages[--message_count].data);
    FILE *file = fopen(path, "r");
    if (!file) err(1, "%s", path);
    struct message one;
    while (fscanf(file, "%15s %255s %319s %319s %zu%*c", one.address, one.helo, one.sender, one.recipient, &one.octets) == 5) {
        one.data = malloc(one.octets);
        messages = reallocarray(messages, message_count + 1, sizeof one);
        if (!messages || !one.data || !fread(one.data, one.octets, 1, file)) errx(1, "cannot read %s", path);
        messages[message_count++] = one;
    }
    if (!message_count || !feof(file)) errx(1, "%s: message %d is invalid", path, message_count + 1);
    fclose(file);
}

static void run(int first, int count, int sessions) {
    one_by_one = !sessions;
    sessions += one_by_one;
    next = first;
    end = first + count;
    accepted = arrived = marked = 0;
    double begun = now();
    pthread_t clients[sessions];
    for (int i = 0; i < sessions; i++) clients[i] = spawn(client, 0);
    for (int i = 0; i < sessions; i++) pthread_join(clients[i], NULL);
    await_arrivals();
    printf("%d %d %d %f\n", accepted, arrived, marked, now() - begun);
    fflush(stdout);
}

static void offer_message(unsigned number) {
    unsigned host = number * 2654435761u;
    char address[16];
    snprintf(address, sizeof address, "11.%u.%u.%u", host >> 24, host >> 16 & 255, 1 + host % 254);
    union offer offer = {.socket = dial(address, false), .number = number};
    struct epoll_event event = {EPOLLIN | EPOLLONESHOT, {.u64 = offer.packed}};
    if (epoll_ctl(greetings, EPOLL_CTL_ADD, offer.socket, &event)) err(1, "cannot wait for a greeting");
}

// A deferred connection gets no thread, which would cost more than the relay's refusal.
static void read_greetings(void) {
    for (struct epoll_event event; epoll_wait(greetings, &event, 1, 0) == 1;) {
        union offer offer = {.packed = event.data.u64};
        char line[512];
        if (recv(offer.socket, line, 1, MSG_PEEK) == 1 && line[0] == '4') {
            recv(offer.socket, line, sizeof line, 0);
            close(offer.socket);
            deferred++;
        } else {
            pthread_detach(spawn(flood_client, offer.packed));
        }
    }
}

static void flood(const char *line) {
    char path[256];
    double rate, seconds;
    int sessions;
    text_count = sscanf(line, "flood %255s %d %lf %d %lf %63s %63s %63s", path, &port, &rate, &sessions, &seconds,
                        texts[0], texts[1], texts[2]) - 5;
    if (text_count < 0) errx(64, "invalid flood: %s", line);
    if (!is_flood) {
        load(path);
        next = accepted = arrived = marked = 0;
        is_flood = true;
        if ((greetings = epoll_create1(0)) < 0) err(1, "cannot create an epoll instance");
    }
    int due = 0;
    for (double begun = now(), passed; (passed = now() - begun) < seconds; usleep(FLOOD_TICK_MICROSECONDS)) {
        read_greetings();
        for (; due < rate * passed; due++) {
            if (next - accepted - deferred - failed < sessions) offer_message(next++);
        }
    }
    printf("%d %d %d %d %d %d\n", next, accepted, deferred, failed, arrived, marked);
    fflush(stdout);
}

int main(int count, char **arguments) {
    if (count != 2) errx(64, "usage: traffic SINK-PORT");
    signal(SIGPIPE, SIG_IGN);
    tls_context = SSL_CTX_new(TLS_client_method());
    SSL_CTX_set_read_ahead(tls_context, 1);
    int listener = new_socket("127.0.0.1", atoi(arguments[1]));
    listen(listener, SOMAXCONN);
    spawn(sink, listener);
    for (char line[1024], path[256]; fgets(line, sizeof line, stdin);) {
        if (!strncmp(line, "flood ", 6)) {
            flood(line);
            continue;
        }
        int first, sessions;
        text_count = sscanf(line, "%255s %d %d %d %d %d %63s %63s %63s", path, &port, &first, &count, &sessions,
                            &strangers, texts[0], texts[1], texts[2]) - 6;
        if (text_count < 0) errx(64, "invalid run: %s", line);
        load(path);
        run(first, count, sessions);
    }
}
