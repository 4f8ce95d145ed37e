# Limits the controllers' writes to Pod status: they may set Ready to False, and revert their own change if the Pod is otherwise ready.
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicy
metadata:
  name: carillon-controller
spec:
  failurePolicy: Fail
  matchConstraints:
    resourceRules:
      - apiGroups: [""]
        apiVersions: [v1]
        operations: [UPDATE]
        resources: [pods/status]
  matchConditions:
    - name: controller
      expression: request.userInfo.username.endsWith(":carillon-controller")
  variables:
    # dyn() makes the comparison cover every status field, in any Kubernetes version.
    - name: before
      expression: "dyn(oldObject).?status.orValue({})"
    - name: after
      expression: "dyn(object).?status.orValue({})"
    - name: conditionsBefore
      expression: "variables.before.?conditions.orValue([])"
    - name: conditionsAfter
      expression: "variables.after.?conditions.orValue([])"
    - name: mayBeReady
      expression: >-
        variables.conditionsBefore.exists(one, one.type == "Ready" && one.?reason.orValue("") == "HostDead") &&
        (["ContainersReady"] + dyn(object).spec.?readinessGates.orValue([]).map(gate, gate.conditionType)).all(needed,
        variables.conditionsBefore.exists(one, one.type == needed && one.status == "True"))
  validations:
    - expression: >-
        variables.conditionsAfter.all(one, one.type == "Ready" ? one.status == "False" || variables.mayBeReady : one in variables.conditionsBefore) &&
        variables.conditionsBefore.all(one, one.type == "Ready" || one in variables.conditionsAfter)
      message: Carillon may only set the Ready condition to False, or revert its own change.
    - expression: >-
        variables.after.all(field, field == "conditions" || (field in variables.before && variables.after[field] == variables.before[field])) &&
        variables.before.all(field, field in variables.after)
      message: Carillon may not change any other status field.
    - expression: >-
        ["labels", "annotations", "finalizers"].all(field,
        dyn(object.metadata)[?field].orValue(null) == dyn(oldObject.metadata)[?field].orValue(null))
      message: Carillon may not change metadata.
    # With --pod-failover=all, remove this rule here and below.
    - expression: oldObject.metadata.namespace != "kube-system" || dyn(oldObject.metadata).?labels[?"k8s-app"].orValue("") != "kube-dns"
      message: Carillon may not change the cluster DNS.
---
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicyBinding
metadata:
  name: carillon-controller
spec:
  policyName: carillon-controller
  validationActions: [Deny]
---
# Limits the controllers' writes to EndpointSlices: they may only mark endpoints as not ready.
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicy
metadata:
  name: carillon-controller-endpoints
spec:
  failurePolicy: Fail
  matchConstraints:
    resourceRules:
      - apiGroups: [discovery.k8s.io]
        apiVersions: [v1]
        operations: [UPDATE]
        resources: [endpointslices]
  matchConditions:
    - name: controller
      expression: request.userInfo.username.endsWith(":carillon-controller")
  variables:
    - name: before
      expression: "dyn(oldObject).?endpoints.orValue([])"
    - name: after
      expression: "dyn(object).?endpoints.orValue([])"
  validations:
    - expression: >-
        variables.after.size() == variables.before.size() &&
        variables.after.all(one, one in variables.before || (one.conditions.ready == false && variables.before.exists(was,
        one.all(field, field == "conditions" || (field in was && one[field] == was[field])) && was.all(field, field in one))))
      message: Carillon may only mark endpoints as not ready.
    - expression: >-
        dyn(object)[?"ports"].orValue(null) == dyn(oldObject)[?"ports"].orValue(null) &&
        ["labels", "annotations", "finalizers", "ownerReferences"].all(field,
        dyn(object.metadata)[?field].orValue(null) == dyn(oldObject.metadata)[?field].orValue(null))
      message: Carillon may not change ports or metadata.
    - expression: dyn(oldObject.metadata).?labels[?"endpointslice.kubernetes.io/managed-by"].orValue("") == "endpointslice-controller.k8s.io"
      message: Carillon may only change the slices of Services with a selector.
    - expression: oldObject.metadata.namespace != "kube-system" || dyn(oldObject.metadata).?labels[?"k8s-app"].orValue("") != "kube-dns"
      message: Carillon may not change the cluster DNS.
---
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicyBinding
metadata:
  name: carillon-controller-endpoints
spec:
  policyName: carillon-controller-endpoints
  validationActions: [Deny]
---
# Limits the controllers' deletion of Pods to controller Pods.
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicy
metadata:
  name: carillon-controller-deletion
spec:
  failurePolicy: Fail
  matchConstraints:
    resourceRules:
      - apiGroups: [""]
        apiVersions: [v1]
        operations: [DELETE]
        resources: [pods]
  matchConditions:
    - name: controller
      expression: request.userInfo.username.endsWith(":carillon-controller")
  validations:
    - expression: dyn(oldObject).spec.?serviceAccountName.orValue("") == "carillon-controller"
      message: Carillon may only delete its own controller Pods.
---
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicyBinding
metadata:
  name: carillon-controller-deletion
spec:
  policyName: carillon-controller-deletion
  validationActions: [Deny]
