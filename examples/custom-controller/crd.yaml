apiVersion: apiextensions.k8s.io/v1
kind: CustomResourceDefinition
metadata:
  name: floatingips.example.org
spec:
  group: example.org
  scope: Cluster
  names: { kind: FloatingIP, plural: floatingips, singular: floatingip }
  versions:
    - name: v1
      served: true
      storage: true
      subresources: { status: {} }
      additionalPrinterColumns:
        - { name: Address, type: string, jsonPath: .spec.address }
        - { name: Node, type: string, jsonPath: .status.node }
        - { name: Message, type: string, jsonPath: .status.message }
      schema:
        openAPIV3Schema:
          type: object
          required: [spec]
          properties:
            spec:
              type: object
              required: [address]
              properties:
                address: { type: string, description: The virtual IP. }
                nodeSelector:
                  type: object
                  additionalProperties: { type: string }
                  description: Labels of the eligible nodes. Omit for all nodes.
                pods:
                  type: object
                  description: Only nodes with a ready Pod of this namespace and these labels are eligible.
                  required: [namespace, labels]
                  properties:
                    namespace: { type: string }
                    labels: { type: object, additionalProperties: { type: string } }
            status:
              type: object
              properties:
                node: { type: string, description: The node that announces the IP. }
                message: { type: string, description: Why the IP is not announced. }
