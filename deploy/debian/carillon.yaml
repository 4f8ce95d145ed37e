# yaml-language-server: $schema=/usr/share/carillon/carillon.schema.json
#
# The same file works on every host. To use it, remove the "#" before the lines that you need.
# "carillon validate /etc/carillon/carillon.yaml" checks it, and "systemctl reload carillon" applies a change.

#peers: [192.168.1.1, 192.168.1.2]          # all hosts
#keyFile: /etc/carillon/gossip.key          # openssl rand -base64 32
#sticky: false                              # true: a host that returns does not take its VIPs back

#addresses:
#  - address: 192.168.1.240/24              # an unused IP in your network
#    preferredNodes: [lb-a]                 # host names, highest priority first
#    healthCheck: tcp://127.0.0.1:80        # or an http URL, or the full path of a command
#    onMove: /usr/bin/logger carillon master
#    onRelease: /usr/bin/logger carillon backup
