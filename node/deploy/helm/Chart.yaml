apiVersion: v2
name: smt-node
description: One operator's replicas of an smt-node network, with followers, a faucet and provers
type: application
version: 0.1.0
appVersion: 0.1.0
kubeVersion: ">=1.25.0-0"
