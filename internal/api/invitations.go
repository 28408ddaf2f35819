package api

import (
	"cmp"
	"context"
	"errors"
	"time"

	"github.com/danielgtaylor/huma/v2"

	"github.com/triggerd/triggerd/pkg/tracker"
	"github.com/triggerd/triggerd/pkg/trigger"
)

// An invitation is stored as the token that it will become, with the hash of a code in place of the
// token's. The code authenticates the two operations below, and nothing else.

// InvitationPath is the path of an invitation's link. The code follows it. It is in the query, which
// is neither logged nor traced.
const InvitationPath = "/sign-in/invitation?code="

// invitationAge is how long an invitation is valid by default.
const invitationAge = 7 * 24 * time.Hour

// linkSessionAge is how long the session of a shared sign-in link lasts, like any other in the web UI.
const linkSessionAge = 30 * 24 * time.Hour

const invitationRefused = "the invitation is unknown, expired, revoked or already accepted: ask for a new one"

// invitationHash returns the hash under which an invitation is stored. No API token has it, also on a
// replica that knows no invitations, because a token begins with TokenPrefix.
func invitationHash(code string) string { return tokenHash(hashDomain(code) + "invitation:" + code) }

// forInvited marks an operation that takes an invitation's code in place of a token.
func forInvited(o *huma.Operation) {
	forEveryone(o)
	mark(o, "invited", true)
}

func (a *API) registerInvitations(api *routeTable) {
	onGet(api, "/v1/invitation", func(ctx context.Context, _ *struct{}) (*one[Token], error) {
		return &one[Token]{newToken(caller(ctx), a.Store.Now())}, nil
	}, named("get-invitation", "Get the invitation whose code is sent in place of a token. It stays valid."), forInvited)

	onPost(api, "/v1/invitation/accept", func(ctx context.Context, _ *struct{ Body *noBody }) (*one[MadeToken], error) {
		return a.invitationAccept(ctx)
	}, named("accept-invitation", "Accept the invitation whose code is sent in place of a token. This works once, and only this response shows the new token."), smallBody, forInvited)
}

// invitationAccept turns the caller's invitation into a token. The write is conditional on the revision
// that was authenticated, so it fails after another acceptance or a revocation.
func (a *API) invitationAccept(ctx context.Context) (*one[MadeToken], error) {
	token := *caller(ctx)
	text := newTokenText(token.Role)
	token.Hash = tokenHash(text)
	token.Invitation = false
	token.Invited = token.Role == trigger.RoleMember
	token.ExpiresAt = time.Time{}
	if token.Session {
		token.ExpiresAt = a.Store.Now().Add(cmp.Or(token.SessionTTL, linkSessionAge))
	}
	token.Revision++
	switch err := a.Store.Tokens().Save(ctx, &token); {
	case errors.Is(err, tracker.ErrConflict):
		return nil, huma.Error401Unauthorized(invitationRefused)
	case err != nil:
		return nil, a.fail(err)
	}
	out := newToken(&token, a.Store.Now())
	noteChange(ctx, "token", token.ID, newToken(caller(ctx), a.Store.Now()), out)
	return &one[MadeToken]{MadeToken{Token: out, Text: text}}, nil
}
