// Package linear translates between triggerd and Linear. A hook's repositories are the keys of teams,
// and their statuses are the columns.
package linear

import (
	"net/http"
	"time"

	"github.com/triggerd/triggerd/internal/model/trackercap"
	"github.com/triggerd/triggerd/internal/provider"
	"github.com/triggerd/triggerd/internal/text/lazyregexp"
	"github.com/triggerd/triggerd/pkg/tracker"
	"github.com/triggerd/triggerd/pkg/trigger"
)

const (
	site   = "https://linear.app"
	events = "the data change events Issues, Comments and Issue attachments"
)

// teamPage matches the path of a team's or an issue's page.
var teamPage = lazyregexp.MustCompile(`^/[^/]+/(?:team|settings/teams|issue)/(\w+)`)

// Provider is a provider.Tracker.
type Provider struct{}

var _ provider.Tracker = Provider{}

// Info implements provider.Provider. Linear counts every status but 200 as a failure.
func (Provider) Info() provider.Info {
	return provider.Info{
		Name: "linear", Title: "Linear", Capabilities: trackercap.Of("linear"), TokenEnvs: []string{"LINEAR_TOKEN"},
		Server: site, Accepted: http.StatusOK, Keys: true, Trash: true,
		Outsiders: provider.OutsiderRights{ChooseColumn: true, ChangeOthers: true},
		Planning:  []string{provider.Milestone, provider.Priority},
	}
}

// Guide implements provider.Guided.
func (Provider) Guide() provider.Guide {
	return provider.Guide{ //nolint:gosec // Token is help text
		Follow:  "The keys or URLs of teams",
		Example: "ENG",
		Token:   "a personal API key with the permissions Read and Write, and Admin if triggerd is to create the webhook",
		Webhook: events + ". If Linear generates its own signing secret, give that to the connection (triggerd connections rotate --secret-file, then --finish)",
	}
}

// Envelope implements provider.Provider.
func (Provider) Envelope(_ *trigger.Hook, header http.Header) provider.Envelope {
	return provider.Envelope{Event: header.Get("Linear-Event"), ID: header.Get("Linear-Delivery")}
}

// Verifier implements provider.Provider. Parse checks the timestamp, which is in the body.
func (Provider) Verifier(hook *trigger.Hook, secret []byte, header http.Header, _ time.Time) provider.Verifier {
	return provider.HMAC(hook, secret, header, "Linear-Signature", "")
}

// Check implements provider.Translator.
func (Provider) Check(spec *trigger.HookSpec) []tracker.FieldError {
	return provider.CheckKeys(spec, teamPage, site, "/acme/team/ENG")
}
