replicas: 3
image: chappe:0.4.0
storage: {size: 20Gi, className: ""}
# Enough for a small site. For more, see ops/runbooks/sizing.md.
resources:
  requests: {cpu: 500m, memory: 1Gi}

# DKIM keys, such as [{domain: example.org, selector: s1}]. The chart creates each key once, unless `secret` names a Secret of
# yours that has it as `key`. With `sign: false`, a key waits until you have published its record.
dkim: []

# A Secret of yours with the file `operator.key`, with which the pods join. Default: the chart creates one.
operatorSecret: ""
# For pods without that key: a Secret whose key `lines` has lines of `chappe join-cmd`.
joinSecret: chappe-join
# The number of the pod that has printed those lines.
joinAt: 0
# An optional Secret with certificates and keys. Its files appear in /tmp/secrets.
filesSecret: ""

service:
  type: LoadBalancer
  ports: [{name: smtp, port: 25, targetPort: 2525}]

# Each node's chappe.yaml. Helm sorts maps, so write milters and rules as lists: [{name: first, …}, {name: second, …}].
configuration:
  hostname: mx.example.org
  postmaster: postmaster@example.org
  listeners: [{kind: mx, address: "0.0.0.0:2525"}]
  filter: {mode: "on"}
