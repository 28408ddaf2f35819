package api

import (
	"context"
	"crypto/sha256"
	"errors"
	"strings"
	"time"

	"github.com/google/uuid"

	"github.com/triggerd/triggerd/pkg/tracker"
	"github.com/triggerd/triggerd/pkg/trigger"
)

const (
	// applicationLinkPrefix begins the code of a link from the SQL function triggerd.link.
	applicationLinkPrefix = memberPrefix + "link_"
	// applicationSessionAge is how long such a link signs its visitor in.
	applicationSessionAge = time.Hour
)

// IsApplicationLink reports whether an invitation's code comes from the application's PostgreSQL.
func IsApplicationLink(code string) bool { return strings.HasPrefix(code, applicationLinkPrefix) }

// findToken returns the token with a hash. The first request with the code of an application's link turns that link
// into an invitation. code is empty unless the operation takes an invitation.
func (a *API) findToken(ctx context.Context, hash, code string) (*trigger.Token, error) {
	token, err := a.Store.TokenByHash(ctx, hash)
	if !errors.Is(err, tracker.ErrNotFound) || a.Provisioner == nil || !IsApplicationLink(code) {
		return token, err
	}
	if err := a.inviteByLink(ctx, code); err != nil {
		return nil, err
	}
	return a.Store.TokenByHash(ctx, hash) // also if another replica was quicker
}

// inviteByLink stores the invitation of a link that still works. The link decides the invitation's id, so that it yields
// one session, however many replicas open it.
func (a *API) inviteByLink(ctx context.Context, code string) error {
	hash := sha256.Sum256([]byte(code))
	link, err := a.Postgres.ReadLink(ctx, hash[:])
	if err != nil || link == nil {
		return err
	}
	if err := a.Provisioner.Admit(ctx, link); err != nil {
		return err
	}
	_, _, err = TokenCreate(ctx, a.Store, TokenParams{
		ID: uuid.NewSHA1(uuid.NameSpaceURL, hash[:]).String(), Name: link.Person, Role: trigger.RoleMember, TenantID: link.TenantID, AllBoards: link.AllBoards,
		Invitation: true, TTL: max(time.Duration(link.SecondsLeft*float64(time.Second)), time.Millisecond), SessionTTL: applicationSessionAge, code: code,
	})
	if err != nil && !errors.Is(err, tracker.ErrConflict) {
		return err
	}
	return a.Postgres.UseLink(ctx, hash[:])
}
