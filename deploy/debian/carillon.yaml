# yaml-language-server: $schema=/usr/share/carillon/carillon.schema.json
#
# The same file works on every host. To use it, remove the "#" before the lines that you need.
# "carillon validate /etc/carillon/carillon.yaml" checks it. Carillon does not run until this host has peers or VIPs,
# so use "systemctl restart carillon" the first time. After that, "systemctl reload carillon" applies a change.
#
# All hosts need the same secret key. Create it once, and copy it to each host:
# (umask 077 && openssl rand -base64 32 > gossip.key)
# Then install it there, so that the user "carillon" can read it:
# install -m 640 -g carillon gossip.key /etc/carillon/gossip.key

#peers: [192.168.1.1, 192.168.1.2]          # all hosts
#keyFile: /etc/carillon/gossip.key          # the key from above
#sticky: false                              # true: a host that returns does not take its VIPs back

#addresses:
#  - address: 192.168.1.240/24              # an unused IP in your network
#    preferredNodes: [lb-a]                 # host names, highest priority first
#    healthCheck: tcp://127.0.0.1:80        # or an http URL, or the full path of a command
#    onMove: /usr/bin/logger carillon master
#    onRelease: /usr/bin/logger carillon backup
