package api

import (
	"cmp"
	"context"
	"errors"
	"net/http"
	"time"

	"github.com/triggerd/triggerd/internal/manage/config"
	"github.com/triggerd/triggerd/internal/manage/lint"
	"github.com/triggerd/triggerd/internal/provider/connection"
	"github.com/triggerd/triggerd/internal/provider/githubapi"
	"github.com/triggerd/triggerd/pkg/trigger"
	"github.com/triggerd/triggerd/pkg/trigger/match"
	"github.com/triggerd/triggerd/pkg/trigger/ops"
)

// Hook is a hook (docs/github-webhooks.md).
type Hook struct {
	config.Named
	trigger.HookSpec
	SecretBody
	Token      string `json:"token,omitempty" writeOnly:"true" maxLength:"4096" format:"multiline" doc:"a token for the tracker, the private key of the GitHub App app_id, or with auth slack an app-level token for Socket Mode. It is never shown; without it the stored one is kept"`
	HookStatus `json:"status" readOnly:"true"`
}

// HookStatus is the status of a hook.
type HookStatus struct {
	Status
	Path          string    `json:"path" doc:"the path that webhooks are sent to; empty for a Slack hook that has a token and no secret"`
	RotatingSince time.Time `json:"rotating_since,omitempty,omitzero" doc:"when the rotation of the secret began; until it ends, two secrets are accepted"`
	HasToken      bool      `json:"has_token,omitempty" doc:"triggerd has a token for the tracker, or the private key of a GitHub App"`
	// GitHub is read with a single hook only.
	GitHub *HookGitHub `json:"github,omitempty" doc:"the state of the sync with the tracker, whichever it is, if there is a token. Omitted in lists"`

	Warnings []match.Warning `json:"warnings,omitempty" doc:"in the response to an edit: a warning if the server has changed"`
}

// HookGitHub says how far the cards of a hook follow GitHub (docs/github.md).
type HookGitHub struct {
	Repositories int         `json:"repositories" doc:"how many repositories are followed"`
	Import       *HookImport `json:"import,omitempty" doc:"the latest import of issues"`
	AskedAt      time.Time   `json:"asked_at,omitempty,omitzero" doc:"when the tracker was last polled for all changes"`
	NextAt       time.Time   `json:"next_at,omitempty,omitzero" doc:"when it is polled next"`
	Missed       int64       `json:"missed,omitempty" doc:"how many changes were found that the tracker had not delivered"`
	MissedAt     time.Time   `json:"missed_at,omitempty,omitzero" doc:"when the latest of them was found"`
	Problem      string      `json:"problem,omitempty" doc:"why triggerd can't read everything that it should, and what to do"`
}

// HookImport is the latest import of issues.
type HookImport struct {
	BeganAt time.Time `json:"began_at"`
	EndedAt time.Time `json:"ended_at,omitempty,omitzero"`
	Done    int       `json:"done" doc:"how many issues and pull requests were read"`
	Total   int       `json:"total" doc:"the estimated total"`
}

// followed completes the status of a hook with how far its cards follow GitHub.
func (a *API) followed(ctx context.Context, hook *trigger.Hook, status *HookStatus) error {
	if !hook.HasToken() {
		return nil
	}
	status.GitHub = &HookGitHub{}
	state, err := trigger.HookStateOf(ctx, a.Store, hook.TenantID, trigger.HookFollowID(hook.ID))
	if err != nil || state.Follow == nil { // it begins within seconds
		return err
	}
	f := state.Follow
	f.Problem = cmp.Or(ops.SyncProblem(hook, f, a.Store.Now()), f.Problem)
	status.GitHub = &HookGitHub{Repositories: len(f.Imported) + len(f.ItemsOf) + len(f.Cursors), AskedAt: f.AskedAt, NextAt: f.NextAt, Missed: f.Missed, MissedAt: f.MissedAt, Problem: f.Problem}
	if im := f.Import; !im.BeganAt.IsZero() {
		status.GitHub.Import = &HookImport{im.BeganAt, im.EndedAt, im.Done, max(im.Total, im.Done)}
	}
	return nil
}

// tokenTimeout is how long GitHub may take to say whose token it is.
const tokenTimeout = 5 * time.Second

// tryToken returns an error if GitHub does not accept a token, or the key of an App. If GitHub does not
// answer, the token may be right.
func (a *API) tryToken(ctx context.Context, hook *trigger.Hook, token string) error {
	if !hook.IsGitHub() { // connect checks it
		return nil
	}
	ctx, cancel := context.WithTimeout(ctx, tokenTimeout)
	defer cancel()
	var err error
	if hook.AppID == 0 {
		_, err = githubapi.New(a.GitHub.Transport, hook.Server, token).Viewer(ctx)
	} else if app, wrong := githubapi.NewApp(a.GitHub.Transport, hook.Server, hook.AppID, []byte(token)); wrong == nil {
		_, err = app.Info(ctx)
	}
	if refused, ok := errors.AsType[*trigger.LaunchError](err); ok && refused.Status == http.StatusUnauthorized {
		return fieldRefused("token", "is not accepted by GitHub", err)
	}
	return nil
}

func newHook(refs *config.References, h *trigger.Hook) Hook {
	path := connection.Path(h)
	if h.IsSocket() && h.Secret == "" {
		path = ""
	}
	return Hook{Named: config.Named{Name: h.Name()}, HookSpec: config.Shown(h.HookSpec), HookStatus: HookStatus{
		Status{h.Revision, h.UpdatedAt, config.Dangling(refs, &config.Hooks, h)}, path, h.RotatingSince, h.HasToken(), nil, nil,
	}}
}

func hookResource(a *API) *resource[trigger.Hook, Hook] {
	return &resource[trigger.Hook, Hook]{
		API: a, kind: &config.Hooks, show: newHook, save: a.hookSave,
		create: "Create a hook, which receives webhooks for a board.", replace: "Replace the hook's fields. Its secret and token are kept if none is given, but an edit that sends the token elsewhere requires it again.",
		delete: "Delete the hook. Later webhooks get the status 404; the cards are kept.",
		parts:  func(h *Hook) (string, any, *string) { return h.Name, &h.HookSpec, &h.Secret },
		token:  func(h *Hook) string { return h.Token }, tryToken: a.tryToken,
		edited: func(was, next *trigger.Hook, body *Hook) {
			body.Warnings = append(body.Warnings, lint.ServerWarnings(was, next)...)
		},
		more: func(ctx context.Context, h *trigger.Hook, body *Hook) error {
			return a.followed(ctx, h, &body.HookStatus)
		},
	}
}

// hookSave saves a hook, unless its board can't be connected.
func (a *API) hookSave(ctx context.Context, was, next *trigger.Hook) ([]Dangling, error) {
	boards := config.BoardWriter{Store: a.Store}
	if err := boards.CheckConnectable(ctx, was, next); err != nil {
		return nil, err
	}
	if err := boards.SaveTerminals(ctx, next); err != nil {
		return nil, err
	}
	return nil, a.Store.Hooks().Save(ctx, next)
}

func (a *API) registerDeliveries(api *routeTable) {
	onGet(api, "/v1/tenants/{tenant}/hooks/{name}/deliveries", func(ctx context.Context, in *struct{ ResourceInput }) (*one[Page[trigger.HookDelivery]], error) {
		hook, err := a.Store.Hooks().Get(ctx, in.Tenant, in.Name)
		if err != nil {
			return nil, a.fail(err)
		}
		state, err := trigger.HookStateOf(ctx, a.Store, in.Tenant, trigger.HookDeliveriesID(hook.ID))
		if err != nil {
			return nil, a.fail(err)
		}
		return &one[Page[trigger.HookDelivery]]{Page[trigger.HookDelivery]{Items: append([]trigger.HookDelivery{}, state.Deliveries...)}}, nil
	}, named("list-deliveries", "List the latest webhooks that the hook received, newest first, with the result of each."))
}
