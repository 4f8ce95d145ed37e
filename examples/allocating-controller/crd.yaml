apiVersion: apiextensions.k8s.io/v1
kind: CustomResourceDefinition
metadata:
  name: virtualips.example.org
spec:
  group: example.org
  scope: Cluster
  names: { kind: VirtualIP, plural: virtualips, singular: virtualip }
  versions:
    - name: v1
      served: true
      storage: true
      subresources: { status: {} }
      additionalPrinterColumns:
        - { name: Addresses, type: string, jsonPath: .status.addresses }
        - { name: Node, type: string, jsonPath: .status.node }
        - { name: Reason, type: string, jsonPath: ".status.conditions[0].reason" }
      schema:
        openAPIV3Schema:
          type: object
          properties:
            spec:
              type: object
              properties:
                nodeSelector:
                  type: object
                  additionalProperties: { type: string }
                  description: Labels of the eligible nodes. Omit for all nodes.
            status:
              type: object
              properties:
                addresses: { type: array, items: { type: string }, description: One IP of each range. }
                node: { type: string, description: The owner of the IPs. }
                conditions:
                  type: array
                  items:
                    type: object
                    properties:
                      type: { type: string }
                      status: { type: string }
                      reason: { type: string }
                      message: { type: string }
                      lastTransitionTime: { type: string, format: date-time }
