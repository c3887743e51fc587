// slowdns ADDRESS MILLISECONDS [RATE queue|drop|refuse] < RECORDS: a DNS server that delays each answer.
//
// Unlike tinydns.py, it is fast enough for load. With RATE, it answers that many queries a second. It queues the others,
// or it drops or refuses them once the allowance of a second is used up.
//
// A record is a line "NAME/TYPE OCTETS" and its data. NAME ends with a dot, and TYPE is a number. Type 0 says that the
// name exists. The server prints a line when it is ready. It serves only UDP.
// "########" in a NAME stands for any eight digits.
#define _GNU_SOURCE
#include <arpa/inet.h>
#include <ctype.h>
#include <err.h>
#include <poll.h>
#include <search.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <time.h>

enum { HEADER_OCTETS = 12, QUERY_OCTETS = 512, DATA_OCTETS = 600, RECORDS_MOST = 1 << 21, WAITING_MOST = 1 << 14 };
enum { SOA = 6, NO_SUCH_NAME = 3, REFUSED = 5, TTL_SECONDS = 300, QUEUE_SECONDS = 5, NUMBER_DIGITS = 8 };

struct record { size_t octets; unsigned char data[]; };
static struct reply { long due; struct sockaddr_in client; int octets; unsigned char packet[1232]; } waiting[WAITING_MOST];

static long microseconds(void) {
    struct timespec time;
    clock_gettime(CLOCK_MONOTONIC, &time);
    return time.tv_sec * 1000000 + time.tv_nsec / 1000;
}

static void load(void) {
    hcreate(RECORDS_MOST);
    char *key;
    for (size_t octets; scanf("%ms %zu%*c", &key, &octets) == 2;) {
        struct record *record = malloc(sizeof *record + octets);
        if (!record || octets > DATA_OCTETS || fread(record->data, 1, octets, stdin) != octets
            || !hsearch((ENTRY){key, record}, ENTER)) errx(1, "cannot load %s", key);
        record->octets = octets;
    }
}

static const struct record *find(const char *name, int type) {
    char key[QUERY_OCTETS + 16];
    snprintf(key, sizeof key, "%s/%d", name, type);
    ENTRY *entry = hsearch((ENTRY){key, NULL}, FIND);
    return entry ? entry->data : NULL;
}

static void mask_number(char *name) {
    char *digits = name + strcspn(name, "0123456789");
    if (strspn(digits, "0123456789") == NUMBER_DIGITS) memset(digits, '#', NUMBER_DIGITS);
}

// Turns a query into its reply. Returns the size of the reply, or 0 if the query is invalid.
static int answer(unsigned char *packet, int octets) {
    char name[QUERY_OCTETS], *letter = name;
    int at = HEADER_OCTETS;
    while (at < octets && packet[at]) {
        for (int left = packet[at++]; left && at < octets; left--) *letter++ = tolower(packet[at++]);
        *letter++ = '.';
    }
    if (at + 5 > octets) return 0;
    *letter = 0;
    if (!find(name, 0)) mask_number(name);
    int type = packet[at + 1] << 8 | packet[at + 2];
    const struct record *found = find(name, type), *record = found ? found : find(".", SOA);
    unsigned char header[] = {0x81, 0x80 | (find(name, 0) ? 0 : NO_SUCH_NAME), 0, 1, 0, !!found, 0, !found, 0, 0};
    memcpy(packet + 2, header, sizeof header);
    // The owner is the name in the question, or the root. With its SOA, a resolver may cache a negative answer (RFC 2308).
    unsigned char *end = found ? mempcpy(packet + at + 5, "\xc0\x0c", 2) : mempcpy(packet + at + 5, "", 1);
    uint16_t fields[] = {htons(found ? type : SOA), htons(1), 0, htons(TTL_SECONDS), htons(record->octets)};
    end = mempcpy(mempcpy(end, fields, sizeof fields), record->data, record->octets);
    return end - packet;
}

int main(int count, char **arguments) {
    if (count != 3 && count != 5) errx(64, "usage: slowdns ADDRESS MILLISECONDS [RATE queue|drop|refuse] < RECORDS");
    load();
    if (!find(".", SOA)) errx(1, "the records lack the SOA of the root");
    long delay = atol(arguments[2]) * 1000, cost = count == 5 ? 1e6 / atof(arguments[3]) : 0, busy_until = 0;
    const char *excess = count == 5 ? arguments[4] : "queue";
    int server = socket(AF_INET, SOCK_DGRAM, 0);
    struct sockaddr_in own = {.sin_family = AF_INET, .sin_port = htons(53), .sin_addr = {inet_addr(arguments[1])}};
    setsockopt(server, SOL_SOCKET, SO_RCVBUFFORCE, &(int){16 << 20}, sizeof(int));
    if (bind(server, &own, sizeof own)) err(1, "cannot bind to %s", arguments[1]);
    puts("ready");
    fflush(stdout);
    for (unsigned long received = 0, sent = 0;;) {
        struct reply *oldest = &waiting[sent % WAITING_MOST], *newest = &waiting[received % WAITING_MOST];
        long now = microseconds();
        if (sent < received && oldest->due <= now) {
            sendto(server, oldest->packet, oldest->octets, 0, &oldest->client, sizeof own);
            sent++;
            continue;
        }
        if (received - sent == WAITING_MOST) errx(1, "more than %d queries wait", WAITING_MOST);
        int octets = recvfrom(server, newest->packet, QUERY_OCTETS, MSG_DONTWAIT, &newest->client, &(socklen_t){sizeof own});
        if (octets < 0) {
            poll(&(struct pollfd){server, POLLIN, 0}, 1, sent < received ? (oldest->due - now + 999) / 1000 : -1);
        } else if ((newest->octets = answer(newest->packet, octets))) {
            if (busy_until < now) busy_until = now;
            int queues = !strcmp(excess, "queue");
            if (busy_until - now < (queues ? QUEUE_SECONDS : 1) * 1000000) busy_until += cost;
            else if (!strcmp(excess, "refuse")) newest->packet[3] = 0x80 | REFUSED;
            else continue;
            newest->due = (queues ? busy_until : now) + delay;
            received++;
        }
    }
}
