// Sends ARP requests for an IPv4 address on eth0, as fast as they are answered:
//   arp-flood SOURCE TARGET SECONDS
// Keeps 64 requests in flight, and prints the number of replies per second.
#include <arpa/inet.h>
#include <net/if.h>
#include <netinet/if_ether.h>
#include <netpacket/packet.h>
#include <sys/socket.h>

#include <chrono>
#include <cstdio>
#include <cstdlib>
#include <cstring>

namespace {

constexpr int window = 64;

[[noreturn]] void fail(const char *what) {
  perror(what);
  exit(1);
}

}  // namespace

int main(int count, char **args) {
  if (count != 4) {
    fprintf(stderr, "usage: arp-flood SOURCE TARGET SECONDS\n");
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
  timeval timeout{0, 20000};
  if (setsockopt(fd, SOL_SOCKET, SO_RCVTIMEO, &timeout, sizeof timeout) < 0) fail("setsockopt");

  ether_arp request{};
  request.ea_hdr = {htons(ARPHRD_ETHER), htons(ETH_P_IP), ETH_ALEN, 4, htons(ARPOP_REQUEST)};
  memcpy(request.arp_sha, link.sll_addr, ETH_ALEN);
  if (inet_pton(AF_INET, args[1], request.arp_spa) != 1) fail(args[1]);
  if (inet_pton(AF_INET, args[2], request.arp_tpa) != 1) fail(args[2]);
  memset(link.sll_addr, 0xff, ETH_ALEN);

  int seconds = atoi(args[3]);
  auto end = std::chrono::steady_clock::now() + std::chrono::seconds(seconds);
  long replies = 0;
  int inFlight = 0;
  while (std::chrono::steady_clock::now() < end) {
    for (; inFlight < window; inFlight++) sendto(fd, &request, sizeof request, 0, address, sizeof link);
    ether_arp reply{};
    if (recv(fd, &reply, sizeof reply, 0) < 0) {
      // The requests in flight were dropped.
      inFlight = 0;
    } else if (reply.arp_op == htons(ARPOP_REPLY) && memcmp(reply.arp_tpa, request.arp_spa, 4) == 0) {
      replies++;
      inFlight--;
    }
  }
  printf("%ld\n", replies / seconds);
}
