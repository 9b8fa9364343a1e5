# Generated from operator/Api by `make crds`; do not edit.
apiVersion: apiextensions.k8s.io/v1
kind: CustomResourceDefinition
metadata:
  name: raftroles.raft.io
  annotations:
    helm.sh/resource-policy: keep
spec:
  group: raft.io
  names:
    kind: RaftRole
    listKind: RaftRoleList
    plural: raftroles
    singular: raftrole
  scope: Namespaced
  versions:
    - name: v1alpha1
      served: true
      storage: true
      schema:
        openAPIV3Schema:
          type: object
          properties:
            apiVersion:
              type: string
              description: Version of the schema of this resource.
            kind:
              type: string
              description: Type of this resource.
            metadata:
              type: object
            spec:
              type: object
              properties:
                clusterRef:
                  type: object
                  properties:
                    name:
                      type: string
                      description: Name of the object, which must be in the same namespace.
                      maxLength: 253
                      pattern: ^[a-z0-9]([-a-z0-9.]*[a-z0-9])?$
                  required:
                    - name
                  description: RaftCluster to which this resource applies. Changing it ends the access to the previous cluster.
                name:
                  type: string
                  description: 'Name in the cluster. Default: the name of this resource. Only a RaftUser with an issued certificate adds a suffix.'
                  pattern: ^[A-Za-z0-9][A-Za-z0-9_.@-]{0,63}$
                permissions:
                  type: array
                  items:
                    type: object
                    properties:
                      access:
                        type: string
                        description: Read, Write or ReadWrite.
                        enum:
                          - Read
                          - Write
                          - ReadWrite
                      prefix:
                        type: string
                        description: All keys that start with this text. An empty prefix selects all keys.
                      key:
                        type: string
                        description: One key, or the first key of a range.
                      rangeEnd:
                        type: string
                        description: Exclusive end of the range that starts at the key.
                    required:
                      - access
                    x-kubernetes-validations:
                      - rule: has(self.key) != has(self.prefix)
                        message: set exactly one of key and prefix
                  description: Keys that can be accessed. Each entry has either a key or a prefix.
                  maxItems: 1000
              required:
                - clusterRef
              description: Desired permissions.
            status:
              type: object
              properties:
                observedGeneration:
                  type: integer
                  format: int64
                  description: Generation of the resource that this status describes.
                conditions:
                  type: array
                  items:
                    type: object
                    properties:
                      type:
                        type: string
                        description: Type of the condition, for example Available.
                      status:
                        type: string
                        description: True, False or Unknown.
                      reason:
                        type: string
                        description: Reason for the status, as one word in CamelCase.
                      message:
                        type: string
                        description: Human-readable explanation of the status.
                      lastTransitionTime:
                        type: string
                        format: date-time
                        description: Time at which the status last changed.
                      observedGeneration:
                        type: integer
                        format: int64
                        description: Generation of the resource that this condition describes.
                    required:
                      - type
                      - status
                  description: The conditions Ready, Reconciling and Stalled.
                  x-kubernetes-list-type: map
                  x-kubernetes-list-map-keys:
                    - type
              description: Observed state.
              default:
                observedGeneration: -1
          required:
            - spec
          description: A RaftRole is a set of permissions that RaftUsers can share.
      subresources:
        status: {}
      additionalPrinterColumns:
        - name: Cluster
          type: string
          jsonPath: .spec.clusterRef.name
        - name: Ready
          type: string
          jsonPath: .status.conditions[?(@.type=="Ready")].status
        - name: Message
          type: string
          jsonPath: .status.conditions[?(@.type=="Ready")].message
