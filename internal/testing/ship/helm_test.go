//go:build soak

package ship

import (
	"fmt"
	"os"
	"path/filepath"
	"strconv"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/triggerd/triggerd/internal/testing/freeport"
	"github.com/triggerd/triggerd/internal/testing/manual"
)

// operatorCRD stands in for a definition of the Prometheus Operator. It checks no fields.
const operatorCRD = `---
apiVersion: apiextensions.k8s.io/v1
kind: CustomResourceDefinition
metadata: {name: %[2]s.monitoring.coreos.com}
spec:
  group: monitoring.coreos.com
  scope: Namespaced
  names: {kind: %[1]s, plural: %[2]s}
  versions: [{name: v1, served: true, storage: true, schema: {openAPIV3Schema: {type: object, x-kubernetes-preserve-unknown-fields: true}}}]
`

func write(t *testing.T, name, text string) string {
	t.Helper()
	path := filepath.Join(t.TempDir(), name)
	require.NoError(t, os.WriteFile(path, []byte(text), 0o600))
	return path
}

// startAPIServer starts etcd and kube-apiserver on loopback, and points KUBECONFIG at them. No pods run.
func startAPIServer(t *testing.T) {
	t.Helper()
	dir := t.TempDir()
	etcd := "http://" + freeport.Address(t)
	peer := "http://" + freeport.Address(t)
	daemon(t, "etcd", "--data-dir", dir+"/etcd", "--listen-client-urls", etcd, "--advertise-client-urls", etcd,
		"--listen-peer-urls", peer, "--initial-advertise-peer-urls", peer, "--initial-cluster", "default="+peer)
	key := dir + "/accounts.key"
	run(t, "openssl", "genrsa", "-out", key, "2048")
	port := strconv.Itoa(freeport.Port(t))
	daemon(t, "kube-apiserver", "--etcd-servers", etcd, "--bind-address", "127.0.0.1", "--advertise-address", "127.0.0.1", "--secure-port", port,
		"--endpoint-reconciler-type", "none", "--cert-dir", dir, "--token-auth-file", write(t, "tokens", "token,admin,1,system:masters\n"),
		"--service-account-key-file", key, "--service-account-signing-key-file", key, "--service-account-issuer", "test",
		"--service-cluster-ip-range", "10.0.0.0/24", "--disable-admission-plugins", "ServiceAccount")
	t.Setenv("KUBECONFIG", write(t, "config", `{apiVersion: v1, kind: Config, current-context: c, contexts: [{name: c, context: {cluster: c, user: c}}],
users: [{name: c, user: {token: token}}], clusters: [{name: c, cluster: {server: "https://127.0.0.1:`+port+`", insecure-skip-tls-verify: true}}]}`))
	t.Setenv("KUBECACHEDIR", dir+"/cache")
	require.Eventually(t, func() bool {
		_, err := try(t, "kubectl", "get", "--raw", "/readyz")
		return err == nil
	}, patience, time.Second)
}

func TestSoakHelm(t *testing.T) {
	run(t, "helm", "lint", "--strict", chart)
	startAPIServer(t)
	kubectl := func(args ...string) string {
		return run(t, "kubectl", append([]string{"--namespace", "triggerd"}, args...)...)
	}
	get := func(resource, path string) string { return kubectl("get", resource, "--output", "jsonpath={"+path+"}") }

	t.Setenv("TRIGGERD_MONGO_URI", "mongodb://db.example/triggerd")
	page := manual.Read(t, "docs/ops/kubernetes.md")
	var commands string
	for _, block := range page.Blocks {
		if strings.Contains(block.Text, "helm install") {
			commands = block.Text
		}
	}
	require.Contains(t, run(t, "bash", "-euo", "pipefail", "-c", commands), "STATUS: deployed")
	require.Equal(t, "2", get("deployment/triggerd", ".spec.replicas"))
	require.Contains(t, get("deployment/triggerd", ".spec.template.spec.containers[0].args[*]"), "--grace 30s --shutdown-delay 10s")
	require.Equal(t, "100", get("deployment/triggerd", ".spec.template.spec.terminationGracePeriodSeconds"))
	require.NotContains(t, get("deployment/triggerd", ".spec.template.spec.containers[0].env[*].name"), "TRIGGERD_APPLICATION")
	require.Equal(t, "1", get("poddisruptionbudget/triggerd", ".spec.maxUnavailable"))
	for _, key := range []string{
		get("deployment/triggerd", ".spec.template.spec.containers[0].env[0].valueFrom.secretKeyRef.key"),
		get("deployment/triggerd", ".spec.template.spec.volumes[0].secret.items[0].key"),
	} {
		require.NotEmpty(t, get("secret/triggerd", ".data."+key), "the page creates the keys that the chart reads")
	}

	// No controller makes pods here, so the test submits one.
	kubectl("label", "namespace", "triggerd", "pod-security.kubernetes.io/enforce=restricted")
	pod := `{"apiVersion": "v1", "kind": "Pod", "metadata": {"name": "replica"}, "spec": ` + get("deployment/triggerd", ".spec.template.spec") + "}"
	kubectl("create", "--dry-run=server", "--filename", write(t, "pod.json", pod))
	out, err := try(t, "kubectl", "create", "--namespace", "triggerd", "--dry-run=server", "--filename", write(t, "root.json", strings.Replace(pod, `"runAsNonRoot":true,`, "", 1)))
	require.Error(t, err)
	require.Contains(t, out, `violates PodSecurity "restricted`)

	crds := write(t, "crds.yaml", fmt.Sprintf(operatorCRD, "ServiceMonitor", "servicemonitors")+fmt.Sprintf(operatorCRD, "PrometheusRule", "prometheusrules"))
	kubectl("create", "--filename", crds)
	kubectl("wait", "--for", "condition=established", "--filename", crds)
	upgrade := []string{"upgrade", "triggerd", chart, "--namespace", "triggerd", "--reuse-values"}
	require.NotContains(t, run(t, "helm", append(upgrade, "--values", write(t, "values.yaml", `
replicas: 3
image: {tag: next, pullSecrets: [registry]}
publicURL: https://Example.com:8443/triggerd/
botNetworks: [10.0.0.0/8, "fd00::/8"]
extraEnv: [{name: TRIGGERD_SLOTS, value: "128"}]
ingress: {enabled: true, className: nginx, tlsSecret: cert, annotations: {a/b: "true"}}
serviceMonitor: {enabled: true, labels: {release: prometheus}}
alertRules: {enabled: true}
applicationPostgres: {enabled: true}
applicationHandler: http://app.default.svc/triggerd
tolerations: [{key: spot, operator: Exists}]
`))...), "Warning")
	require.Equal(t, "3", get("deployment/triggerd", ".spec.replicas"))
	require.Equal(t, "application-postgres",
		get("deployment/triggerd", `.spec.template.spec.containers[0].env[?(@.name=="TRIGGERD_APPLICATION_POSTGRES")].valueFrom.secretKeyRef.key`))
	require.Equal(t, "http://app.default.svc/triggerd",
		get("deployment/triggerd", `.spec.template.spec.containers[0].env[?(@.name=="TRIGGERD_APPLICATION_HANDLER")].value`))
	require.Equal(t, "http://app.default.svc/triggerd https://Example.com:8443/triggerd/ 10.0.0.0/8,fd00::/8 /run/seal/key 460MiB 128",
		get("deployment/triggerd", ".spec.template.spec.containers[0].env[*].value"))
	require.Equal(t, "example.com", get("ingress/triggerd", ".spec.tls[0].hosts[0]"))
	require.Equal(t, "/triggerd", get("ingress/triggerd", ".spec.rules[0].http.paths[0].path"))
	require.Equal(t, "prometheus", get("servicemonitor/triggerd", ".metadata.labels.release"))
	require.Len(t, strings.Fields(get("prometheusrule/triggerd", ".spec.groups[*].rules[*].alert")), strings.Count(read(t, "docs/ops/alerts.yaml"), "- alert:"))

	for values, field := range map[string]string{
		"replicas=two": "replicas", "replicaCount=3": "replicaCount", "publicURL=example.com": "publicURL", "publicURL=": "publicURL",
		"botNetworks={10.0.0.1}": "botNetworks", "mongodb.uri=mongodb://db": "uri", "sealKey.existingSecret=": "existingSecret",
		"applicationPostgres.url=postgres://db": "url", "applicationPostgres.enabled=false": "applicationPostgres",
		"applicationHandler=app/triggerd": "applicationHandler",
	} {
		out, err := try(t, "helm", append(upgrade, "--set", values)...)
		require.Error(t, err, values)
		require.Contains(t, out, field)
	}
	require.Equal(t, "2", get("deployment/triggerd", ".metadata.generation"), "rejected values change nothing")
}
