// Counts the hosts that answer ARP for an IPv4 address on eth0:
//   arp-observer SOURCE TARGET EVERY_MS
// Broadcasts a request at that interval until it is killed, and prints "FROM TO HOSTS" after each interval.
// FROM and TO are CLOCK_MONOTONIC in milliseconds.
#include <time.h>
#include <unistd.h>

#include <set>
#include <string>

#include "arp-requester.h"

namespace {

double nowMs() {
  timespec t;
  clock_gettime(CLOCK_MONOTONIC, &t);
  return t.tv_sec * 1e3 + t.tv_nsec / 1e6;
}

/** Empties the socket's queue, and counts the distinct MAC addresses that replied to the request. */
size_t countReplies(int fd, const ether_arp &request) {
  std::set<std::string> senders;
  for (;;) {
    ether_arp reply{};
    ssize_t size = recv(fd, &reply, sizeof reply, MSG_DONTWAIT);
    if (size < 0) return senders.size();
    if (reply.arp_op != htons(ARPOP_REPLY)) continue;
    if (memcmp(reply.arp_spa, request.arp_tpa, 4) != 0) continue;
    // A gratuitous reply is no answer to the request.
    if (memcmp(reply.arp_tpa, request.arp_spa, 4) != 0) continue;
    senders.emplace(reply.arp_sha, reply.arp_sha + ETH_ALEN);
  }
}

}  // namespace

int main(int count, char **args) {
  if (count != 4) {
    fprintf(stderr, "usage: arp-observer SOURCE TARGET EVERY_MS\n");
    return 2;
  }
  ArpRequester arp(args[1], args[2]);
  for (;;) {
    double from = nowMs();
    if (!arp.send()) fail("sendto");
    usleep(useconds_t(atoi(args[3])) * 1000);
    printf("%.1f %.1f %zu\n", from, nowMs(), countReplies(arp.fd, arp.request));
    fflush(stdout);
  }
}
