// Counts the hosts that answer ARP for an IPv4 address on eth0:
//   arp-observer SOURCE TARGET EVERY_MS
// Broadcasts a request at that interval until it is killed, and prints "FROM TO HOSTS" after each interval.
// FROM and TO are CLOCK_MONOTONIC in milliseconds.
#include <arpa/inet.h>
#include <net/if.h>
#include <netinet/if_ether.h>
#include <netpacket/packet.h>
#include <sys/socket.h>
#include <time.h>
#include <unistd.h>

#include <cstdio>
#include <cstdlib>
#include <cstring>
#include <set>
#include <string>

namespace {

[[noreturn]] void fail(const char *what) {
  perror(what);
  exit(1);
}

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
  int fd = socket(AF_PACKET, SOCK_DGRAM, 0);
  if (fd < 0) fail("socket");
  sockaddr_ll link{};
  link.sll_family = AF_PACKET;
  link.sll_protocol = htons(ETH_P_ARP);
  link.sll_ifindex = int(if_nametoindex("eth0"));
  auto *address = reinterpret_cast<sockaddr *>(&link);
  socklen_t size = sizeof link;
  if (bind(fd, address, size) < 0) fail("bind");
  if (getsockname(fd, address, &size) < 0) fail("getsockname");

  ether_arp request{};
  request.ea_hdr = {htons(ARPHRD_ETHER), htons(ETH_P_IP), ETH_ALEN, 4, htons(ARPOP_REQUEST)};
  memcpy(request.arp_sha, link.sll_addr, ETH_ALEN);
  if (inet_pton(AF_INET, args[1], request.arp_spa) != 1) fail(args[1]);
  if (inet_pton(AF_INET, args[2], request.arp_tpa) != 1) fail(args[2]);
  memset(link.sll_addr, 0xff, ETH_ALEN);

  for (;;) {
    double from = nowMs();
    if (sendto(fd, &request, sizeof request, 0, address, sizeof link) < 0) fail("sendto");
    usleep(useconds_t(atoi(args[3])) * 1000);
    printf("%.1f %.1f %zu\n", from, nowMs(), countReplies(fd, request));
    fflush(stdout);
  }
}
