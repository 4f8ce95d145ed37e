# Example configuration: uncomment the manifests below to use it. Every host needs the same manifests.
# Set peers and keyFile in /etc/carillon/carillon.yaml too, and use "systemctl restart carillon" the first time.
# After that, files in this directory take effect when they are saved.
#
#apiVersion: metallb.io/v1beta1
#kind: IPAddressPool
#metadata: { name: first }
#spec: { addresses: [192.168.1.240-192.168.1.250] }   # unused IPs in your network
#---
#apiVersion: metallb.io/v1beta1
#kind: L2Advertisement
#metadata: { name: all }
#---
#apiVersion: v1
#kind: Service
#metadata:
#  name: web
#  annotations: { metallb.io/loadBalancerIPs: 192.168.1.240 }
#spec:
#  type: LoadBalancer
#  ports: [{ port: 80 }]
