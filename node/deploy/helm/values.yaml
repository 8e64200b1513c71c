# docs/operate/deployment.md shows how to install this chart.

# The image that node/deploy/Dockerfile builds, in your registry.
image: ""
imagePullSecrets: []

# The network's public files:
#   --set-file addressBook=net/network.toml --set-file genesis=<(base64 net/genesis.bin)
addressBook: ""
genesis: ""
# A restarted network's start states do not fit into a value. In place of 'genesis', give any volume
# that has the folders 'net' (with net/start) and 'state' of 'smt-node restart', such as:
#   netVolume: {persistentVolumeClaim: {claimName: second, readOnly: true}}
netVolume: {}

# Without replicas you need neither file. Give an endpoint of the network and its genesis hash
# instead.
url: ""
genesisHash: ""

# Environment variables for all nodes, such as SMT_LOG: info. Replicas, followers and the faucet can
# each override them.
settings: {}
# Names by which clients reach the endpoints from outside, and the addresses or networks of the
# proxies that they come through.
hosts: []
proxies: []

# The default storage class if empty.
storageClass: ""
nodeSelector: {}
tolerations: []

# The sizes below suit the default limits of a genesis; see docs/operate/limits.md.
replicas:
  # Your name in the address book. The chart runs each of your seats with the Secret that is named
  # like its key file (ada-1 for ada-1.key).
  operator: ""
  # Replicas that have never run, such as [ada-1, ada-2]. Each gets a Job that permits its first
  # start. Pass this only to 'helm template', as the guide shows, and never keep it in a release's
  # values.
  firstStart: []
  # Your first replica of each shard keeps an archive in its volume, which therefore keeps growing.
  archive: true
  # Never put two replicas of a shard on one machine.
  spread: true
  # Other operators reach each replica through a Service of its own. ClusterIP is enough if the
  # whole network is in this cluster.
  serviceType: LoadBalancer
  # What only one replica gets, such as:
  #   ada-1:
  #     serviceAnnotations: {external-dns.alpha.kubernetes.io/hostname: one.ada.example}
  #     settings: {SMT_LOG: debug}
  each: {}
  # Addresses or networks of clients without a rate limit. For the generators below, that is the
  # network of the cluster's pods.
  exempt: []
  settings: {}
  storage: 80Gi
  retain: 37GiB
  resources: {requests: {cpu: "1", memory: 4Gi}, limits: {memory: 16Gi}}

followers:
  count: 0
  settings: {}
  storage: 80Gi
  retain: 37GiB
  resources: {requests: {cpu: 500m, memory: 2Gi}, limits: {memory: 16Gi}}

# A follower that also serves a test network's faucet.
faucet:
  # The Secret with faucet.key. No faucet if empty.
  secret: ""
  settings: {}
  storage: 80Gi
  retain: 37GiB
  resources: {requests: {cpu: 500m, memory: 2Gi}, limits: {memory: 16Gi}}

provers:
  # One prover for each of these triangles. [root] proves a whole network; above 27 shards,
  # ["0", "1", "2"] shares the work.
  triangles: []
  # The Dockerfile's target 'prover', which holds the circuits and their proving keys.
  image: ""
  resources: {requests: {cpu: "2", memory: 4Gi}}

# A load test with smt-bench; see docs/operate/capacity.md.
generators:
  # So many pods divide the load. Pass this only to 'helm template', as the guide shows, and never
  # keep it in a release's values.
  count: 0
  # The Secret with load.key, the key that funds the load.
  secret: ""
  # Flags of 'smt-bench tps', such as [--rate=5000, --duration=60]. The chart sets --endpoints,
  # --key-file, --part and --json.
  args: []
  # The URLs of other operators' replicas. Yours are added, and the generators need at least two of
  # every shard.
  endpoints: []
  resources: {requests: {cpu: "2", memory: 2Gi}}
