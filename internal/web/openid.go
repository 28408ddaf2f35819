package web

import (
	"cmp"
	"context"
	"crypto/rand"
	"crypto/subtle"
	"encoding/base64"
	"encoding/json"
	"errors"
	"net/http"
	"net/netip"
	"net/url"
	"slices"
	"strings"
	"sync"
	"time"

	"github.com/coreos/go-oidc/v3/oidc"
	"github.com/rs/zerolog"
	"golang.org/x/oauth2"

	"github.com/triggerd/triggerd/internal/api"
	"github.com/triggerd/triggerd/internal/rule/wording"
	"github.com/triggerd/triggerd/internal/text/redact"
	"github.com/triggerd/triggerd/pkg/tracker"
	"github.com/triggerd/triggerd/pkg/trigger"
)

// OpenID lets people sign in with an account of an identity provider (OpenID Connect). The flags of
// triggerd serve have the same names.
type OpenID struct {
	Issuer       string
	ClientID     string
	ClientSecret string
	Scopes       []string
	// GroupsClaim is the claim that lists the person's groups.
	GroupsClaim string
	// Access says who may sign in, and as what: in each tenant, the first that fits. Others may not.
	Access []Access
	// PublicURL is where people reach the pages.
	PublicURL string
}

// Access gives the members of a group a role, and a workspace unless they are admins.
type Access struct {
	// Group is a group's name. email:ADDRESS and domain:DOMAIN match a verified email address instead.
	Group  string
	Role   trigger.Role
	Tenant string
}

// ParseAccess reads GROUP=ROLE:TENANT, or GROUP=admin.
func ParseAccess(text string) (a Access, err error) {
	at := strings.LastIndex(text, "=")
	if at > 0 {
		role, tenant, _ := strings.Cut(text[at+1:], ":")
		a = Access{text[:at], trigger.Role(role), tenant}
	}
	person := a.Role == trigger.RoleEditor || a.Role == trigger.RoleViewer
	if (a.Role == trigger.RoleAdmin && a.Tenant == "") || (person && tracker.ValidID(a.Tenant)) {
		return a, nil
	}
	return Access{}, tracker.Fieldf("--oidc-access", "must be GROUP=admin, GROUP=editor:TENANT or GROUP=viewer:TENANT; email:ADDRESS or domain:DOMAIN can replace GROUP")
}

// Check returns an error that names the flag that is missing or wrong.
func (o *OpenID) Check() error {
	switch {
	case !unread(o.Issuer):
		return tracker.Fieldf("--oidc-issuer", "must be an https:// URL, as published by the identity provider")
	case o.ClientID == "":
		return tracker.Fieldf("--oidc-client-id", "is required with --oidc-issuer")
	case o.PublicURL == "":
		return tracker.Fieldf("--public-url", "is required with --oidc-issuer: the identity provider redirects users there")
	case !unread(o.PublicURL):
		return tracker.Fieldf("--public-url", "must be https with --oidc-issuer, because users sign in there")
	case len(o.Access) == 0:
		return tracker.Fieldf("--oidc-access", "is required with --oidc-issuer: without it nobody could sign in")
	case !slices.Contains(o.Scopes, oidc.ScopeOpenID):
		return tracker.Fieldf("--oidc-scopes", "must contain openid")
	}
	return nil
}

// unread reports whether nobody can read on the way to an address: it is https, or on this machine.
func unread(address string) bool {
	u, err := url.Parse(address)
	if err != nil || u.Host == "" {
		return false
	}
	ip, err := netip.ParseAddr(u.Hostname())
	return u.Scheme == "https" || u.Scheme == "http" && (u.Hostname() == "localhost" || err == nil && ip.IsLoopback())
}

const (
	openIDPath = "/sign-in/openid"
	// openIDBack is where the identity provider sends people back to.
	openIDBack   = openIDPath + "/done"
	openIDCookie = "openid"
	// openIDWait is how long somebody may take at the identity provider, and openIDCall how long
	// that may take for an answer.
	openIDWait = 10 * time.Minute
	openIDCall = 10 * time.Second
	// openIDSession is how long a session lasts. Then the groups are looked at again.
	openIDSession = 12 * time.Hour
)

// openIDTry is kept in a cookie during a sign-in. An answer of the provider without it is refused,
// because this browser did not begin the sign-in.
type openIDTry struct {
	State    string `json:"state"`
	Nonce    string `json:"nonce"`
	Verifier string `json:"verifier"`
	To       string `json:"to"`
}

// openID is the client of an identity provider. It asks for the provider's addresses at the first
// sign-in, so that triggerd starts without it.
type openID struct {
	OpenID
	mu       sync.Mutex
	provider *oidc.Provider
}

func (o *openID) config(ctx context.Context) (*oauth2.Config, *oidc.Provider, error) {
	o.mu.Lock()
	defer o.mu.Unlock()
	if o.provider == nil {
		p, err := oidc.NewProvider(ctx, o.Issuer)
		if other, ok := errors.AsType[*oidc.IssuerMismatchError](err); ok && strings.TrimSuffix(other.Discovered, "/") == strings.TrimSuffix(o.Issuer, "/") {
			p, err = oidc.NewProvider(ctx, other.Discovered)
		}
		if err != nil {
			return nil, nil, err
		}
		o.provider = p
	}
	return &oauth2.Config{
		ClientID: o.ClientID, ClientSecret: o.ClientSecret, Endpoint: o.provider.Endpoint(), Scopes: o.Scopes,
		RedirectURL: strings.TrimRight(o.PublicURL, "/") + openIDBack,
	}, o.provider, nil
}

func (p *Pages) openIDRoutes() {
	if p.OpenID != nil {
		p.openID = &openID{OpenID: *p.OpenID}
		p.mux.HandleFunc("GET "+openIDPath, p.openIDBegin)
		p.mux.HandleFunc("GET "+openIDBack, p.openIDEnd)
	}
}

// openIDBegin sends the visitor to the identity provider.
func (p *Pages) openIDBegin(w http.ResponseWriter, r *http.Request) {
	ctx, cancel := context.WithTimeout(r.Context(), openIDCall)
	defer cancel()
	config, _, err := p.openID.config(ctx)
	if _, ok := errors.AsType[*oidc.IssuerMismatchError](err); ok {
		p.openIDRefuse(w, r, http.StatusBadGateway, "the identity provider reports a different issuer URL than --oidc-issuer; the server’s log has both", err)
		return
	}
	if err != nil {
		p.openIDRefuse(w, r, http.StatusBadGateway, "the identity provider is not responding; retry later", err)
		return
	}
	try := openIDTry{State: rand.Text(), Nonce: rand.Text(), Verifier: oauth2.GenerateVerifier(), To: r.FormValue("to")}
	text, err := json.Marshal(try)
	if err != nil || len(try.To) > 2000 {
		p.openIDRefuse(w, r, http.StatusBadRequest, "the address of the page is too long", err)
		return
	}
	p.setCookie(w, p.hostCookie(openIDCookie), base64.RawURLEncoding.EncodeToString(text), int(openIDWait/time.Second))
	http.Redirect(w, r, config.AuthCodeURL(try.State, oidc.Nonce(try.Nonce), oauth2.S256ChallengeOption(try.Verifier)), http.StatusSeeOther)
}

// openIDEnd signs in whoever comes back from the identity provider.
func (p *Pages) openIDEnd(w http.ResponseWriter, r *http.Request) {
	var try openIDTry
	if cookie, err := r.Cookie(p.hostCookie(openIDCookie)); err == nil {
		text, _ := base64.RawURLEncoding.DecodeString(cookie.Value)
		_ = json.Unmarshal(text, &try)
	}
	p.setCookie(w, p.hostCookie(openIDCookie), "", -1)
	if try.State == "" || subtle.ConstantTimeCompare([]byte(try.State), []byte(r.FormValue("state"))) != 1 {
		p.openIDRefuse(w, r, http.StatusBadRequest, "this sign-in was not started here, or has expired; sign in again", nil)
		return
	}
	if r.FormValue("code") == "" {
		// The state has shown that this text comes from the provider.
		reason := redact.Line(strings.Trim(r.FormValue("error")+": "+r.FormValue("error_description"), ": "))
		p.openIDRefuse(w, r, http.StatusForbidden, "the identity provider denied access ("+cmp.Or(reason, "no reason given")+")", nil)
		return
	}
	ctx, cancel := context.WithTimeout(r.Context(), openIDCall)
	defer cancel()
	who, err := p.openID.identify(ctx, r.FormValue("code"), &try)
	if err != nil {
		p.openIDRefuse(w, r, http.StatusBadGateway, "the identity provider did not confirm your identity; sign in again", err)
		return
	}
	access, why := p.openID.access(who)
	if why != "" {
		p.openIDFail(w, r, http.StatusForbidden, why, func(line *zerolog.Event) { p.openID.describe(line, who) })
		return
	}
	token, err := p.NewToken(r.WithContext(ctx), api.TokenParams{
		Name: who.name(), Role: access.Role, TenantID: access.Tenant, OtherTenants: p.openID.otherTenants(who, access), TTL: openIDSession,
	})
	if errors.Is(err, tracker.ErrNotFound) {
		p.openIDRefuse(w, r, http.StatusForbidden, "there is no tenant "+access.Tenant, nil)
		return
	}
	if err != nil {
		p.openIDRefuse(w, r, http.StatusServiceUnavailable, "the database is not responding; retry later", err)
		return
	}
	p.startSession(w, r, token, openIDSession)
	p.newCall(w, r).redirect(try.To)
}

// identify exchanges the code for an ID token, and returns its claims, completed from UserInfo.
func (o *openID) identify(ctx context.Context, code string, try *openIDTry) (claims, error) {
	config, provider, err := o.config(ctx)
	if err != nil {
		return nil, err
	}
	answer, err := config.Exchange(ctx, code, oauth2.VerifierOption(try.Verifier))
	if refused, ok := errors.AsType[*oauth2.RetrieveError](err); ok {
		// The error's own text has the whole answer.
		return nil, errors.New("the code was rejected: " + cmp.Or(refused.ErrorCode, refused.Response.Status))
	}
	if err != nil {
		return nil, err
	}
	raw, _ := answer.Extra("id_token").(string)
	token, err := provider.Verifier(&oidc.Config{ClientID: o.ClientID}).Verify(ctx, raw)
	if err != nil {
		return nil, err
	}
	if subtle.ConstantTimeCompare([]byte(token.Nonce), []byte(try.Nonce)) != 1 {
		return nil, errors.New("the ID token is for another sign-in")
	}
	var who claims
	if err := token.Claims(&who); err != nil {
		return nil, err
	}
	if token.Subject == "" {
		return nil, errors.New("the ID token has no sub")
	}
	if provider.UserInfoEndpoint() == "" || o.canDecide(who) && who.text("email") != "" {
		return who, nil
	}
	more, err := userInfo(ctx, provider, answer, token.Subject)
	if err == nil {
		who.complete(more)
	} else if !o.canDecide(who) { // otherwise only a name is missing
		return nil, err
	}
	return who, nil
}

// openIDRefuse shows the sign-in page again.
func (p *Pages) openIDRefuse(w http.ResponseWriter, r *http.Request, status int, why string, err error) {
	p.openIDFail(w, r, status, why, func(line *zerolog.Event) { line.Err(err) })
}

// openIDFail is openIDRefuse with other fields in the log line.
func (p *Pages) openIDFail(w http.ResponseWriter, r *http.Request, status int, why string, fields func(*zerolog.Event)) {
	p.refused.Warn().Func(fields).Int("status", status).Str("why", why).Msg("a sign-in by OpenID Connect failed")
	c := p.newCall(w, r)
	c.form.Problem = wording.Sentence(why)
	page, _ := p.signIn(c)
	page.Status = status
	p.respond(c, page)
}
