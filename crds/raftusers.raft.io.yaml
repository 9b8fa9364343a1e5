# Generated from operator/Api by `make crds`; do not edit.
apiVersion: apiextensions.k8s.io/v1
kind: CustomResourceDefinition
metadata:
  name: raftusers.raft.io
  annotations:
    helm.sh/resource-policy: keep
spec:
  group: raft.io
  names:
    kind: RaftUser
    listKind: RaftUserList
    plural: raftusers
    singular: raftuser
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
                roles:
                  type: array
                  items:
                    type: string
                  description: Roles of the user, in addition to its own permissions. The role root permits everything.
                  maxItems: 100
                authentication:
                  type: string
                  description: 'How the user proves its identity: Certificate or Password. Default: Password with passwordSecretRef, else Certificate.'
                  enum:
                    - Certificate
                    - Password
                passwordSecretRef:
                  type: object
                  properties:
                    name:
                      type: string
                      description: Name of the Secret.
                      maxLength: 253
                      pattern: ^[a-z0-9]([-a-z0-9.]*[a-z0-9])?$
                    key:
                      type: string
                      description: Key within the Secret.
                      maxLength: 253
                      pattern: ^[-._a-zA-Z0-9]+$
                  required:
                    - name
                    - key
                  description: Password of the user. If unset, the operator generates one.
                secretName:
                  type: string
                  description: 'Secret that receives the endpoints and credentials. Default: the name of this resource, followed by -credentials.'
                  maxLength: 253
                  pattern: ^[a-z0-9]([-a-z0-9.]*[a-z0-9])?$
                secret:
                  type: object
                  properties:
                    keys:
                      type: object
                      additionalProperties:
                        type: string
                      description: 'Additional keys, each with the standard key whose value it gets. Example: etcd-client.crt: tls.crt.'
                    labels:
                      type: object
                      additionalProperties:
                        type: string
                      description: Additional labels of the Secret.
                    annotations:
                      type: object
                      additionalProperties:
                        type: string
                      description: Additional annotations of the Secret.
                  description: Additions to the Secret.
              required:
                - clusterRef
              description: Desired credentials and permissions.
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
                binding:
                  type: object
                  properties:
                    name:
                      type: string
                      description: Name of the object, which must be in the same namespace.
                      maxLength: 253
                      pattern: ^[a-z0-9]([-a-z0-9.]*[a-z0-9])?$
                  required:
                    - name
                  description: Secret with the credentials, as the Service Binding specification defines it.
                identity:
                  type: string
                  description: Suffix that distinguishes this user from earlier ones with its name. It survives a restore of the namespace.
              description: Observed state.
              default:
                observedGeneration: -1
          required:
            - spec
          description: A RaftUser gives an application access to a RaftCluster, through a Secret that the operator renews.
      subresources:
        status: {}
      additionalPrinterColumns:
        - name: Cluster
          type: string
          jsonPath: .spec.clusterRef.name
        - name: Secret
          type: string
          jsonPath: .status.binding.name
        - name: Ready
          type: string
          jsonPath: .status.conditions[?(@.type=="Ready")].status
        - name: Message
          type: string
          jsonPath: .status.conditions[?(@.type=="Ready")].message
