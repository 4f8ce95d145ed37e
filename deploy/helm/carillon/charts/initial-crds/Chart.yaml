apiVersion: v2
name: initial-crds
description: The CRDs that must exist before Helm can create the pools and peers of a first install.
version: 0.0.0
