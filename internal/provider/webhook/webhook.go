// Package webhook is the provider that turns any system's authenticated JSON into custom events.
package webhook

import (
	"cmp"
	"crypto/sha256"
	"encoding/hex"
	"encoding/json"
	"errors"
	"fmt"
	"net/http"
	"strings"
	"time"

	"github.com/triggerd/triggerd/internal/base/signature"
	"github.com/triggerd/triggerd/internal/provider"
	"github.com/triggerd/triggerd/internal/text/lazyregexp"
	"github.com/triggerd/triggerd/pkg/tracker"
	"github.com/triggerd/triggerd/pkg/trigger"
	"github.com/triggerd/triggerd/pkg/trigger/match"
)

// bodyMaxBytes leaves room for indentation, and for large requests that event.when ignores.
const bodyMaxBytes = 1 << 20

var headerForm = lazyregexp.MustCompile(`^[A-Za-z0-9_-]*$`)

// Provider implements provider.Translator.
type Provider struct{}

// Info implements provider.Provider. Slack's commands need the status 200.
func (Provider) Info() provider.Info {
	return provider.Info{Name: trigger.ProviderWebhook, Title: "Webhook", Accepted: http.StatusOK}
}

// Envelope implements provider.Provider.
func (Provider) Envelope(*trigger.Hook, http.Header) provider.Envelope {
	return provider.Envelope{Keep: bodyMaxBytes, Limit: bodyMaxBytes}
}

// Check implements provider.Translator.
func (Provider) Check(s *trigger.HookSpec) []tracker.FieldError {
	_, found := match.CompileHookEvent(&s.Event)
	slack := s.Auth == trigger.AuthSlack
	const ofTrackers = "is only for trackers: with provider webhook, a trigger creates the cards"
	for _, c := range []struct {
		field string
		wrong bool
		want  string
	}{
		{"event.kind", s.Event.Kind == "" && !slack, "is required, such as ci.failed or alert.${data.status}"},
		{"event.each", s.Event.Each != "" && slack, "can't be combined with auth slack, whose requests have one event"},
		{"auth_header", s.AuthHeader != "" && s.Auth != trigger.AuthHMAC && s.Auth != trigger.AuthBearer, "needs auth hmac or bearer"},
		{"auth_header", !headerForm.MatchString(s.AuthHeader), "must be the name of a header, such as X-Signature"},
		{"comments", s.SyncsComments() && !slack, "needs auth slack, whose replies in threads become comments"},
		{"board", s.BoardID != "", ofTrackers},
		{"columns", s.Columns != trigger.HookColumns{}, ofTrackers},
		{"server", s.Server != "" && !slack, "is only for trackers, and for auth slack with a token"},
		{"repositories", len(s.Repositories) > 0, ofTrackers},
		{"commands", s.TakesCommands(), ofTrackers},
		{"payload", s.Payload, "is only for trackers: with provider webhook, the request's body is always the event's data"},
		{"blockers", s.SyncsBlockers(), ofTrackers},
		{"link_pull_requests", s.LinkPullRequests, ofTrackers},
		{"attribution", s.Attribution != nil && !*s.Attribution, ofTrackers},
		{"status_labels", s.StatusLabels != "", ofTrackers},
		{"bot_accounts", len(s.BotAccounts) > 0, ofTrackers},
	} {
		if c.wrong {
			found = append(found, tracker.FieldError{Field: c.field, Want: c.want})
		}
	}
	return found
}

// Parse implements provider.Translator.
func (Provider) Parse(hook *trigger.Hook, header http.Header, body []byte, _ time.Time) (*provider.Delivery, error) {
	d := &provider.Delivery{Custom: &provider.Custom{
		Event: trigger.CustomEvent{ID: hash(body), Data: body},
		Actor: tracker.Actor{Kind: tracker.ActorSystem, ID: hook.ID, Name: hook.Name(), Via: "hook:" + hook.ID},
	}}
	switch hook.Auth {
	case trigger.AuthSlack:
		if err := parseSlack(hook, d); err != nil {
			return nil, err
		}
	case "", trigger.AuthStandard:
		d.Custom.Event.ID = header.Get(signature.HeaderWebhookID)
	case trigger.AuthBearer:
		if d.Custom.Hashed = hook.Event.ID == ""; d.Custom.Hashed {
			d.Custom.Request = hook.ID + "/" + d.Custom.Event.ID
		}
	case trigger.AuthHMAC:
		d.Custom.Hashed = hook.Event.ID == ""
	}
	if d.Ignored != "" {
		return d, nil
	}
	event := &d.Custom.Event
	if !json.Valid(event.Data) {
		return nil, errors.New("the body must be JSON")
	}
	expressions, found := match.CompileHookEvent(&hook.Event)
	if len(found) > 0 {
		return nil, &found[0]
	}
	if hook.Event.Each != "" {
		return d, split(hook, d, expressions, visibleHeaders(hook, header))
	}
	wanted, err := expressions.Fill(event, visibleHeaders(hook, header))
	if !wanted {
		d.Ignored = "event.when does not hold"
		if d.Response != nil {
			d.Response = commandReply("Ignored: the hook's condition does not hold.")
		}
	}
	return d, err
}

// split makes an event of each item that event.each yields. An invalid item does not affect the others.
func split(hook *trigger.Hook, d *provider.Delivery, expressions *match.HookEvent, headers map[string]string) error {
	c := d.Custom
	items, err := expressions.Items(c.Event.Data, headers)
	for i, item := range items {
		event := trigger.CustomEvent{ID: hash(item), Data: item}
		if hook.Auth != trigger.AuthHMAC && hook.Auth != trigger.AuthBearer { // the sender gives each request an id
			event.ID = fmt.Sprintf("%s/%d", c.Event.ID, i+1)
		}
		wanted, invalid := false, errors.New("must be an object")
		if item != nil {
			wanted, invalid = expressions.Fill(&event, headers)
		}
		if wanted {
			c.Each = append(c.Each, event)
		} else if invalid != nil && c.Invalid == nil {
			c.Invalid = fmt.Errorf("item %d: %w", i+1, invalid)
		}
	}
	if len(c.Each) == 0 {
		d.Ignored = "event.each yields no item for which event.when holds"
		return cmp.Or(err, c.Invalid)
	}
	return nil
}

func hash(data []byte) string {
	sum := sha256.Sum256(data)
	return hex.EncodeToString(sum[:16])
}

// visibleHeaders returns the headers that expressions can read: all but those with credentials.
func visibleHeaders(hook *trigger.Hook, header http.Header) map[string]string {
	visible := make(map[string]string, len(header))
	for name := range header {
		visible[strings.ToLower(name)] = header.Get(name)
	}
	for _, name := range []string{authHeader(&hook.HookSpec), "Authorization", "Proxy-Authorization", "Cookie"} {
		delete(visible, strings.ToLower(name))
	}
	return visible
}
