// Package github authenticates the webhooks of GitHub, and has what the runner and `triggerd init` need of it:
// detection, publishing and advice on tokens (publisher.go). Its translation, polling and checks have released
// names, and so are in internal/provider/githubsync, which plugs them into packages inbound, poll and connection.
package github

import (
	"net/http"
	"slices"
	"strconv"
	"time"

	"github.com/triggerd/triggerd/internal/model/trackercap"
	"github.com/triggerd/triggerd/internal/provider"
	"github.com/triggerd/triggerd/internal/text/address"
	"github.com/triggerd/triggerd/pkg/trigger"
)

// Name is GitHub's name on cards and hooks.
const Name = "github"

const (
	// BodyMaxBytes is the size of the largest delivery that GitHub sends.
	BodyMaxBytes = 25 << 20
	// IssueMaxBytes is the size of the largest delivery that is read. GitHub's own limits for
	// issues lead to less than half of it.
	IssueMaxBytes = 4 << 20
	// pingMaxBytes is how much of a ping is read.
	pingMaxBytes = 64 << 10
)

// The headers of a delivery.
const (
	HeaderEvent     = "X-GitHub-Event"
	HeaderDelivery  = "X-GitHub-Delivery"
	HeaderWebhook   = "X-GitHub-Hook-ID"
	HeaderSignature = "X-Hub-Signature-256"
)

// These variables can have the token for github.com, and for an Enterprise Server. The first that is set counts.
// GitHub's own tool reads the same ones.
var (
	TokenEnvs           = []string{"GH_TOKEN", "GITHUB_TOKEN"}
	EnterpriseTokenEnvs = []string{"GH_ENTERPRISE_TOKEN", "GITHUB_ENTERPRISE_TOKEN"}
)

// HostEnv names the server of what is given without an address.
const HostEnv = "GH_HOST"

// Provider implements provider.Provider.
type Provider struct{}

// Info describes GitHub.
func (Provider) Info() provider.Info {
	return provider.Info{
		Name: Name, Title: "GitHub", Capabilities: trackercap.Of(Name), TokenEnvs: slices.Concat(TokenEnvs, EnterpriseTokenEnvs), Pulls: true,
		Planning: []string{provider.Milestone, provider.Type, provider.Priority},
		Forge: provider.ForgeInfo{
			Hosted: isHosted, Probe: probe, DefaultHost: address.Host(address.DotCom), HostEnv: HostEnv,
			Dir: ".github/", OwnRoute: true,
		},
	}
}

// Envelope reads a delivery's headers. The bodies of unused events are only hashed.
func (Provider) Envelope(_ *trigger.Hook, header http.Header) provider.Envelope {
	e := provider.Envelope{Event: header.Get(HeaderEvent), ID: header.Get(HeaderDelivery), Limit: BodyMaxBytes}
	e.Webhook, _ = strconv.ParseInt(header.Get(HeaderWebhook), 10, 64)
	switch e.Event {
	case "ping":
		e.Keep = pingMaxBytes
	case "issues", "pull_request", "issue_comment", "issue_dependencies", "projects_v2_item", "check_run", "workflow_run",
		"pull_request_review", "pull_request_review_thread", "status", "installation", "installation_repositories":
		e.Keep = IssueMaxBytes
		e.Limit = IssueMaxBytes
	}
	return e
}

// Verifier checks a delivery's signature.
func (Provider) Verifier(hook *trigger.Hook, secret []byte, header http.Header, _ time.Time) provider.Verifier {
	return provider.HMAC(hook, secret, header, HeaderSignature, "sha256=")
}
