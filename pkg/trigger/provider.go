package trigger

import (
	"context"
	"time"

	"github.com/triggerd/triggerd/internal/text/address"
	"github.com/triggerd/triggerd/pkg/tracker"
)

// KindDelivery is the kind of the event in a row that applies a webhook after a look-up. That event is not
// in the log: its seq is 0, and its payload is the webhook.
const KindDelivery tracker.Kind = "hook.delivery"

// IsGitHub reports whether the hook's provider is GitHub.
func (s *HookSpec) IsGitHub() bool { return tracker.IsGitHub(s.Provider) }

// Title returns the name of the hook's provider as people write it.
func (s *HookSpec) Title() string { return tracker.ProviderTitle(s.Provider) }

// Hosts reports whether an issue is on the hook's tracker.
func (s *HookSpec) Hosts(issue *tracker.External) bool {
	return issue.Tracker() == s.Title() && s.IsOn(issue.URL)
}

// TokenField returns the field that has the token of the hook's provider.
func (h *Hook) TokenField() *Sealed {
	if h.IsGitHub() {
		return &h.Token
	}
	return &h.Credential
}

// HasToken reports whether triggerd can call the hook's tracker.
func (h *Hook) HasToken() bool { return *h.TokenField() != "" }

// IsSocket reports whether the hook connects to Slack in Socket Mode. Its token is then an app-level token.
func (h *Hook) IsSocket() bool { return h.Provider == ProviderWebhook && h.HasToken() }

// Owner returns the owner of the hook's secrets, for a Sealer. Older versions take every hook for
// GitHub's. They can't open the secret of another provider's, and so accept none of its webhooks.
// The same keeps them from a tracker with a sub-path, whose cards they would create again with other ids.
func (h *Hook) Owner() string {
	if h.IsGitHub() {
		return HookOwner(h.TenantID, h.ID)
	}
	owner := HookOwner(h.TenantID, h.ID) + "/" + h.Provider
	if h.Provider == ProviderWebhook {
		return owner
	}
	return owner + address.SubPath(h.Server)
}

// ConnectedHooks finds the hooks that can call their trackers.
type ConnectedHooks interface {
	// HooksConnected is Tables.HooksWithToken, and also lists the hooks with a Credential.
	HooksConnected(ctx context.Context) ([]HookRef, error)
}

// HookCursor is how far one of a hook's repositories is polled, on another tracker than GitHub.
type HookCursor struct {
	Repository string `json:"repository"`
	// Since is when the repository was connected. Earlier changes fire nothing.
	Since time.Time `json:"since"`
	// Cursor is the provider's. Imported is set once it has reached the end of the list.
	Cursor   string `json:"cursor,omitempty"`
	Imported bool   `json:"imported,omitempty"`
	// ReadAt is when it last did so.
	ReadAt time.Time `json:"read_at,omitempty,omitzero"`
}

// ProviderWebhook is the provider of hooks that turn any system's requests into custom events.
const ProviderWebhook = "webhook"

// HookAuth is how a hook of ProviderWebhook authenticates requests.
type HookAuth string

// The values of HookAuth. The default is AuthStandard.
const (
	AuthStandard HookAuth = "standard"
	AuthHMAC     HookAuth = "hmac"
	AuthBearer   HookAuth = "bearer"
	AuthSlack    HookAuth = "slack"
)

// HookEvent says which custom event a request stands for. Expressions can read data and headers.
type HookEvent struct {
	Each string `json:"each,omitempty" maxLength:"4096" doc:"a list of objects in CEL, such as data.alerts. Each item becomes an event, and is the data that the other fields read"`
	When string `json:"when,omitempty" maxLength:"4096" format:"multiline" doc:"a condition in CEL on data and headers; other requests are ignored"`
	ID   string `json:"id,omitempty" maxLength:"4096" doc:"the event's id, such as ${data.build.id}. By default the sender's id with auth standard and slack, and otherwise a hash of the body, which counts for ten minutes"`
	Kind string `json:"kind,omitempty" maxLength:"4096" doc:"the event's kind, such as ci.failed or alert.${data.status}. Required, except with auth slack"`
	Card string `json:"card,omitempty" maxLength:"4096" doc:"the name, the id or a link of the event's card. If no card has it, the event has no card"`
}
