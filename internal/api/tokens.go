package api

import (
	"cmp"
	"context"
	"crypto/rand"
	"crypto/sha256"
	"encoding/base64"
	"encoding/hex"
	"errors"
	"net/http"
	"slices"
	"strings"
	"time"
	"unicode"
	"unicode/utf8"

	"github.com/danielgtaylor/huma/v2"
	"github.com/google/uuid"

	"github.com/triggerd/triggerd/internal/base/httpcall"
	"github.com/triggerd/triggerd/internal/base/retry"
	"github.com/triggerd/triggerd/internal/text/duration"
	"github.com/triggerd/triggerd/pkg/tracker"
	"github.com/triggerd/triggerd/pkg/trigger"
)

// Token is a token as the API shows it, without the token itself.
type Token struct {
	ID        string       `json:"id"`
	Name      string       `json:"name"`
	Role      trigger.Role `json:"role" enum:"admin,editor,member,viewer,bot"`
	Tenant    string       `json:"tenant,omitempty"`
	Bot       string       `json:"bot,omitempty"`
	Status    string       `json:"status" enum:"active,expired,revoked"`
	CreatedAt time.Time    `json:"created_at"`
	ExpiresAt *time.Time   `json:"expires_at,omitempty"`
	RevokedAt *time.Time   `json:"revoked_at,omitempty"`

	Session    bool `json:"session,omitempty" doc:"it was created when a browser signed in, and is revoked when that signs out"`
	Invitation bool `json:"invitation,omitempty" doc:"it is an invitation that nobody has accepted yet"`
	AllBoards  bool `json:"all_boards,omitempty" doc:"the member has access even if a board lists people without them"`

	OtherTenants *trigger.Grants `json:"other_tenants,omitempty" doc:"the further tenants of a session by single sign-on"`
}

// newToken returns a token as the API shows it.
func newToken(t *trigger.Token, now time.Time) Token {
	out := Token{
		ID: t.ID, Name: t.Name, Role: t.Role, Tenant: t.TenantID, Bot: tracker.NameOf(t.BotID), Status: "active", CreatedAt: t.CreatedAt,
		Session: t.Session, Invitation: t.Invitation, AllBoards: t.AllBoards, OtherTenants: t.OtherTenants,
	}
	switch {
	case !t.RevokedAt.IsZero():
		out.Status, out.RevokedAt = "revoked", &t.RevokedAt
	case !t.Active(now):
		out.Status = "expired"
	}
	if !t.ExpiresAt.IsZero() {
		out.ExpiresAt = &t.ExpiresAt
	}
	return out
}

// NewTokenBody is a token to create.
type NewTokenBody struct {
	Name   string `json:"name" minLength:"1" maxLength:"100" doc:"what the token is for"`
	Role   string `json:"role" enum:"admin,editor,member,viewer,bot"`
	Tenant string `json:"tenant,omitempty" maxLength:"64" pattern:"^[A-Za-z0-9_-]+$" doc:"the token's tenant; required except for admins"`
	Bot    string `json:"bot,omitempty" maxLength:"63" pattern:"^[a-z0-9][a-z0-9-]*$" doc:"the token's bot; required for the role bot"`
	TTL    string `json:"ttl,omitempty" maxLength:"20" doc:"how long the token is valid, such as 30d; by default it does not expire"`

	Invitation bool `json:"invitation,omitempty" doc:"create a link with which a person gets the token, once. ttl is then that of the link, and 7d by default"`

	SessionTTL string `json:"session_ttl,omitempty" maxLength:"20" doc:"with a member's invitation: the access ends this long after acceptance, such as 1h. The link then opens Triggers, and shows no token"`

	AllBoards bool `json:"all_boards,omitempty" doc:"with a member's invitation: the person may see all of the tenant's boards. By default, the link opens nothing while a board lists people without this name"`
}

// MadeToken is a new token, including the token itself.
type MadeToken struct {
	Token
	Text string `json:"token" doc:"the token itself, or an invitation's code; it is never shown again"`
	Link string `json:"link,omitempty" doc:"an invitation's link; only its path if the server was started without --public-url"`
}

// tokenInput is the token in a path.
type tokenInput struct {
	Token string `path:"token" maxLength:"64" pattern:"^[A-Za-z0-9-]+$" patternDescription:"the token's id, not its secret value" doc:"the token's id"`
}

func (a *API) registerTokens(api *routeTable) {
	onGet(api, "/v1/tokens", func(ctx context.Context, in *struct{ PageInput }) (*one[Page[Token]], error) {
		return pageOf(ctx, a, "tokens", a.Store.Tokens(), "", in.After, in.Limit, func(t *trigger.Token) Token { return newToken(t, a.Store.Now()) })
	}, named("list-tokens", "List the tokens, without their secret values. For admins."), forAdmins)

	onGet(api, "/v1/tokens/{token}", func(ctx context.Context, in *tokenInput) (*one[Token], error) {
		token, err := a.managedToken(ctx, in.Token)
		if err != nil {
			return nil, a.fail(err)
		}
		return &one[Token]{newToken(token, a.Store.Now())}, nil
	}, named("get-token", "Get a token, without its secret value. For admins, and for editors with their tenant's members."), managesTokens)

	onPost(api, "/v1/tokens", func(ctx context.Context, in *struct{ Body NewTokenBody }) (*made[MadeToken], error) {
		return a.tokenCreate(ctx, &in.Body)
	}, named("create-token", "Create a token or an invitation. Only this response shows it. For admins, and for editors with their tenant's members."), smallBody, creates, managesTokens)

	onPost(api, "/v1/tokens/{token}/revoke", func(ctx context.Context, in *tokenInput) (*one[Token], error) {
		return a.tokenRevoke(ctx, in.Token)
	}, named("revoke-token", "Revoke a token or an invitation. Every replica rejects it from now on. For admins, and for editors with their tenant's members."), managesTokens)
}

func (a *API) tokenRevoke(ctx context.Context, id string) (*one[Token], error) {
	var out Token
	err := a.retryConflicts(ctx, func() error {
		token, err := a.managedToken(ctx, id)
		if err != nil {
			return err
		}
		before := newToken(token, a.Store.Now())
		if token.RevokedAt.IsZero() {
			token.RevokedAt, token.Revision = a.Store.Now(), token.Revision+1
			if err := a.Store.Tokens().Save(ctx, token); err != nil {
				return err
			}
		}
		out = newToken(token, a.Store.Now())
		noteChange(ctx, "token", id, before, out)
		return nil
	})
	if err != nil {
		return nil, err
	}
	return &one[Token]{out}, nil
}

// positiveDuration parses a field with a duration. It returns 0 if the field is empty.
func positiveDuration(field, text string) (time.Duration, error) {
	d, err := duration.Parse(text)
	if text != "" && (err != nil || d <= 0) {
		return 0, tracker.Fieldf(field, "must be a positive duration, such as 90m, 24h or 30d")
	}
	return d, nil
}

func (a *API) tokenCreate(ctx context.Context, body *NewTokenBody) (*made[MadeToken], error) {
	if err := checkManages(ctx, trigger.Role(body.Role), cmp.Or(body.Tenant, caller(ctx).TenantID)); err != nil {
		return nil, a.fail(err)
	}
	ttl, err := positiveDuration("body.ttl", body.TTL)
	if err != nil {
		return nil, a.fail(err)
	}
	p := TokenParams{
		Name: body.Name, Role: trigger.Role(body.Role), TenantID: body.Tenant, BotID: body.Bot, TTL: ttl,
		Invitation: body.Invitation, AllBoards: body.AllBoards,
	}
	if p.SessionTTL, err = positiveDuration("body.session_ttl", body.SessionTTL); err != nil {
		return nil, a.fail(err)
	}
	id, again := newID(ctx)
	if again {
		switch _, err := a.Store.Tokens().Get(ctx, "", id); {
		case err == nil:
			return nil, huma.Error409Conflict("an earlier call with this Idempotency-Key created the token " + id + ", which can't be shown again: if you lost it, revoke it and create another with a new key")
		case !errors.Is(err, tracker.ErrNotFound):
			return nil, a.fail(err)
		}
	}
	p.ID = id
	token, text, err := TokenCreate(ctx, a.Store, p)
	switch {
	case errors.Is(err, tracker.ErrNotFound):
		return nil, a.fail(tracker.Fieldf("body.tenant", "tenant not found"))
	case err != nil:
		return nil, a.fail(inBody(err))
	}
	out := newToken(token, a.Store.Now())
	noteChange(ctx, "token", token.ID, nil, out)
	shown := MadeToken{Token: out, Text: text}
	if token.Invitation {
		shown.Link = a.PublicURL + InvitationPath + text
	}
	return &made[MadeToken]{Status: http.StatusCreated, Location: "/v1/tokens/" + token.ID, Body: shown}, nil
}

// TokenPrefix begins every API token, so that scanners recognize leaked tokens.
const TokenPrefix = "trg_"

// TokenParams describes a token to create.
type TokenParams struct {
	Name     string
	Role     trigger.Role
	TenantID string // empty for an admin, required for others
	BotID    string // or its name; required for a bot, empty for others
	// ID is the token's id; a new one if empty.
	ID string
	// TTL is how long the token is valid; it does not expire if 0.
	TTL time.Duration
	// Session is set for a browser's session (SessionEnd).
	Session bool
	// Invitation creates an invitation, whose code is returned in place of a token. TTL is 7 days if 0.
	Invitation bool
	// SessionTTL makes a member's invitation give a session of this length.
	SessionTTL time.Duration
	// AllBoards lets a member's invitation or session work even if a board lists people without Name.
	AllBoards bool
	// OtherTenants are an editor's or viewer's further tenants. If it is set, tenants that don't exist are left out.
	OtherTenants *trigger.Grants

	// code is that of an invitation whose link exists already.
	code string
}

var roles = []trigger.Role{trigger.RoleAdmin, trigger.RoleEditor, trigger.RoleMember, trigger.RoleViewer, trigger.RoleBot}

// TokenCreate creates a random token, stores its hash, and returns the token
// itself as the second result.
func TokenCreate(ctx context.Context, store trigger.Store, p TokenParams) (*trigger.Token, string, error) {
	switch {
	case p.Name == "" || utf8.RuneCountInString(p.Name) > 100:
		return nil, "", tracker.Fieldf("name", "must have 1 to 100 characters")
	case !utf8.ValidString(p.Name) || strings.ContainsFunc(p.Name, unicode.IsControl):
		return nil, "", tracker.Fieldf("name", "must be valid text without control characters")
	case !slices.Contains(roles, p.Role):
		return nil, "", tracker.Fieldf("role", "must be one of %v", roles)
	case p.Role == trigger.RoleBot && p.Invitation:
		return nil, "", tracker.Fieldf("role", "must be viewer, member, editor or admin for an invitation")
	case p.Role == trigger.RoleAdmin && p.TenantID != "":
		return nil, "", tracker.Fieldf("tenant", "must be empty for an admin's token")
	case p.Role != trigger.RoleAdmin && p.TenantID == "":
		return nil, "", tracker.Fieldf("tenant", "is required for a token with the role %s", p.Role)
	case p.Role == trigger.RoleBot && p.BotID == "":
		return nil, "", tracker.Fieldf("bot", "is required for a token with the role bot")
	case p.Role != trigger.RoleBot && p.BotID != "":
		return nil, "", tracker.Fieldf("bot", "is only allowed for a token with the role bot")
	case p.SessionTTL != 0 && (p.Role != trigger.RoleMember || !p.Invitation):
		return nil, "", tracker.Fieldf("session_ttl", "is only allowed for an invitation with the role member")
	case p.AllBoards && p.Role != trigger.RoleMember:
		return nil, "", tracker.Fieldf("all_boards", "is only allowed with the role member")
	case p.TTL < 0:
		return nil, "", tracker.Fieldf("ttl", "must not be negative")
	}
	if err := p.dropMissingTenants(ctx, store); err != nil {
		return nil, "", err
	}
	if p.TenantID != "" {
		tenant, err := store.Tenants().Get(ctx, "", p.TenantID)
		if err != nil {
			return nil, "", err
		}
		if !tenant.DeletingAt.IsZero() {
			return nil, "", tracker.Fieldf("tenant", "is being deleted")
		}
	}
	if p.BotID != "" {
		bot, err := store.Bots().Get(ctx, p.TenantID, p.BotID)
		if errors.Is(err, tracker.ErrNotFound) {
			return nil, "", tracker.FieldNotFound("bot", "bot")
		}
		if err != nil {
			return nil, "", err
		}
		p.BotID = bot.ID
	}
	text := cmp.Or(p.code, newTokenText(p.Role))
	now := store.Now()
	token := &trigger.Token{
		ID: cmp.Or(p.ID, uuid.Must(uuid.NewV7()).String()), Hash: tokenHash(text), Name: p.Name, Role: p.Role, TenantID: p.TenantID, BotID: p.BotID,
		Revision: 1, CreatedAt: now, Session: p.Session || p.SessionTTL != 0, SessionTTL: p.SessionTTL, Invitation: p.Invitation, OtherTenants: p.OtherTenants,
		AllBoards: p.AllBoards,
	}
	if p.Invitation {
		token.Hash = invitationHash(text)
		p.TTL = cmp.Or(p.TTL, invitationAge)
	}
	if p.TTL > 0 {
		token.ExpiresAt = now.Add(p.TTL)
	}
	if err := store.Tokens().Save(ctx, token); err != nil {
		return nil, "", err
	}
	return token, text, nil
}

// newTokenText returns a token. All have the same length, so a member's has 214 random bits.
func newTokenText(role trigger.Role) string {
	secret := make([]byte, 32)
	_, _ = rand.Read(secret) // never fails (crypto/rand)
	text := TokenPrefix + base64.RawURLEncoding.EncodeToString(secret)
	if role == trigger.RoleMember {
		return memberPrefix + text[len(memberPrefix):]
	}
	return text
}

// SessionStart creates a token for a browser's session, and enters that in the audit log. address is
// the visitor's.
func (a *API) SessionStart(ctx context.Context, p TokenParams, address string) (string, error) {
	p.Session = true
	token, text, err := TokenCreate(ctx, a.Store, p)
	if err != nil {
		return "", err
	}
	now := a.Store.Now()
	e := trigger.AuditEntry{
		TenantID: token.TenantID, ID: trigger.AuditID(now), Revision: 1, At: now, Retention: a.AuditRetention,
		TokenID: token.ID, TokenName: token.Name, Role: token.Role, Address: httpcall.Host(address),
		Operation: "sign-in", Method: http.MethodGet, Path: "/sign-in",
		AuditEnd: auditEnd(http.StatusCreated, []change{{Kind: "token", ID: token.ID, After: newToken(token, now)}}),
	}
	e.EndedAt = now
	return text, a.Store.Audit().Save(ctx, &e)
}

// SessionEnd revokes a token that was made for a browser's session. Other tokens stay.
func SessionEnd(ctx context.Context, store trigger.Store, text string) error {
	for range retry.Attempts(ctx) {
		token, err := store.TokenByHash(ctx, tokenHash(text))
		if errors.Is(err, tracker.ErrNotFound) || err == nil && (!token.Session || !token.RevokedAt.IsZero()) {
			return nil
		}
		if err == nil {
			token.RevokedAt, token.Revision = store.Now(), token.Revision+1
			err = store.Tokens().Save(ctx, token)
		}
		if !errors.Is(err, tracker.ErrConflict) {
			return err
		}
	}
	return tracker.ErrConflict
}

// tokenHash returns the hash under which a token is stored. A fast hash is enough, since
// 256 random bits can't be guessed.
func tokenHash(token string) string {
	sum := sha256.Sum256([]byte(hashDomain(token) + token))
	return hex.EncodeToString(sum[:])
}

// bearer returns the token in an Authorization header.
func bearer(header string) (string, bool) {
	scheme, token, ok := strings.Cut(header, " ")
	token = strings.TrimSpace(token)
	return token, ok && strings.EqualFold(scheme, "Bearer") && strings.HasPrefix(token, TokenPrefix) && len(token) <= 128
}
