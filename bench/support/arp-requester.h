// A packet socket on eth0 that broadcasts one ARP request. Any failure ends the program.
#pragma once

#include <arpa/inet.h>
#include <net/if.h>
#include <netinet/if_ether.h>
#include <netpacket/packet.h>
#include <sys/socket.h>

#include <cstdio>
#include <cstdlib>
#include <cstring>

[[noreturn]] inline void fail(const char *what) {
  perror(what);
  exit(1);
}

struct ArpRequester {
  int fd = socket(AF_PACKET, SOCK_DGRAM, 0);
  sockaddr_ll link{};
  ether_arp request{};

  ArpRequester(const char *source, const char *target) {
    if (fd < 0) fail("socket");
    link.sll_family = AF_PACKET;
    link.sll_protocol = htons(ETH_P_ARP);
    link.sll_ifindex = int(if_nametoindex("eth0"));
    auto *address = reinterpret_cast<sockaddr *>(&link);
    socklen_t size = sizeof link;
    if (bind(fd, address, size) < 0) fail("bind");
    if (getsockname(fd, address, &size) < 0) fail("getsockname");

    request.ea_hdr = {htons(ARPHRD_ETHER), htons(ETH_P_IP), ETH_ALEN, 4, htons(ARPOP_REQUEST)};
    memcpy(request.arp_sha, link.sll_addr, ETH_ALEN);
    if (inet_pton(AF_INET, source, request.arp_spa) != 1) fail(source);
    if (inet_pton(AF_INET, target, request.arp_tpa) != 1) fail(target);
    memset(link.sll_addr, 0xff, ETH_ALEN);
  }

  /** Returns whether the kernel has taken the request. */
  bool send() const {
    auto *address = reinterpret_cast<const sockaddr *>(&link);
    return sendto(fd, &request, sizeof request, 0, address, sizeof link) >= 0;
  }
};
