// Sends ARP requests for an IPv4 address on eth0, as fast as they are answered:
//   arp-flood SOURCE TARGET SECONDS
// Keeps 64 requests in flight, and prints the number of replies per second.
#include <chrono>

#include "arp-requester.h"

namespace {

constexpr int window = 64;

}  // namespace

int main(int count, char **args) {
  if (count != 4) {
    fprintf(stderr, "usage: arp-flood SOURCE TARGET SECONDS\n");
    return 2;
  }
  ArpRequester arp(args[1], args[2]);
  timeval timeout{0, 20000};
  if (setsockopt(arp.fd, SOL_SOCKET, SO_RCVTIMEO, &timeout, sizeof timeout) < 0) fail("setsockopt");

  int seconds = atoi(args[3]);
  auto end = std::chrono::steady_clock::now() + std::chrono::seconds(seconds);
  long replies = 0;
  int inFlight = 0;
  while (std::chrono::steady_clock::now() < end) {
    for (; inFlight < window; inFlight++) arp.send();
    ether_arp reply{};
    if (recv(arp.fd, &reply, sizeof reply, 0) < 0) {
      // The requests in flight were dropped.
      inFlight = 0;
    } else if (reply.arp_op == htons(ARPOP_REPLY) && memcmp(reply.arp_tpa, arp.request.arp_spa, 4) == 0) {
      replies++;
      inFlight--;
    }
  }
  printf("%ld\n", replies / seconds);
}
