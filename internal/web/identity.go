package web

import (
	"context"
	"encoding/json"
	"errors"
	"maps"
	"slices"
	"strings"
	"unicode"

	"github.com/coreos/go-oidc/v3/oidc"
	"github.com/rs/zerolog"
	"golang.org/x/oauth2"

	"github.com/triggerd/triggerd/internal/text/redact"
	"github.com/triggerd/triggerd/pkg/trigger"
)

// claims are what an identity provider says about a person. Only sub is required, and providers
// differ in the types of the others, so each is decoded when it is used.
type claims map[string]json.RawMessage

func (c claims) has(name string) bool { return c[name] != nil && string(c[name]) != "null" }

// text returns a claim that is a string, and "" for any other.
func (c claims) text(name string) (s string) {
	_ = json.Unmarshal(c[name], &s)
	return s
}

// list returns a claim that is a list of strings, or a single string.
func (c claims) list(name string) (items []string) {
	if one := c.text(name); one != "" {
		return []string{one}
	}
	_ = json.Unmarshal(c[name], &items)
	return items
}

// verified reports whether the provider has verified the email address. Cognito sends a string.
func (c claims) verified() bool {
	return string(c["email_verified"]) == "true" || c.text("email_verified") == "true"
}

// complete adds the missing claims from UserInfo. email_verified is taken only together with its address.
func (c claims) complete(userInfo claims) {
	if c.text("email") == "" {
		delete(c, "email")
		delete(c, "email_verified")
	} else if !strings.EqualFold(c.text("email"), userInfo.text("email")) {
		delete(userInfo, "email_verified")
	}
	for name, value := range userInfo {
		if !c.has(name) {
			c[name] = value
		}
	}
}

// tokenNameMax is the longest name of a token, in bytes.
const tokenNameMax = 100

// name returns the name of the person's session. An address that is marked as unverified may be
// somebody else's.
func (c claims) name() string {
	names := []string{c.text("preferred_username")}
	if c.verified() || !c.has("email_verified") {
		names = slices.Insert(names, 0, c.text("email"))
	}
	for _, name := range names {
		if name != "" && len(name) <= tokenNameMax && !strings.ContainsFunc(name, unicode.IsControl) {
			return name
		}
	}
	subject := c.text("sub") // up to 255 ASCII characters
	return subject[:min(len(subject), tokenNameMax)]
}

// addressRule returns what a verified address has to be, or the "@domain" that it has to end in. It returns ""
// for a rule that names a group.
func (a Access) addressRule() string {
	if address, ok := strings.CutPrefix(a.Group, "email:"); ok && strings.Index(address, "@") > 0 {
		return address
	}
	if domain, ok := strings.CutPrefix(a.Group, "domain:"); ok && strings.Contains(domain, ".") {
		return "@" + strings.TrimPrefix(domain, "@")
	}
	return ""
}

// matchesAddress reports whether the rule names this email address or its domain.
func (a Access) matchesAddress(address string) bool {
	rule := a.addressRule()
	if at := strings.LastIndex(address, "@"); at > 0 && strings.HasPrefix(rule, "@") {
		address = address[at:]
	}
	// Equal lengths keep Unicode from folding to ASCII: the Kelvin sign is not a k.
	return rule != "" && len(rule) == len(address) && strings.EqualFold(rule, address)
}

// canDecide reports whether the claims contain everything that the rules read.
func (o *openID) canDecide(who claims) bool {
	return !slices.ContainsFunc(o.Access, func(a Access) bool {
		if a.addressRule() != "" {
			return who.text("email") == "" || !who.has("email_verified")
		}
		return !who.has(o.GroupsClaim)
	})
}

// userInfo returns the claims at the provider's UserInfo endpoint.
func userInfo(ctx context.Context, provider *oidc.Provider, token *oauth2.Token, subject string) (claims, error) {
	info, err := provider.UserInfo(ctx, oauth2.StaticTokenSource(token))
	if err != nil {
		// The error contains the response, which may repeat the token.
		return nil, errors.New("UserInfo: " + redact.Line(err.Error(), token.AccessToken))
	}
	if info.Subject != subject {
		return nil, errors.New("UserInfo: its sub differs from the ID token's")
	}
	var more claims
	err = info.Claims(&more)
	return more, err
}

// matches reports whether a rule applies to the person.
func (o *openID) matches(rule Access, who claims) bool {
	if rule.addressRule() == "" {
		return slices.Contains(who.list(o.GroupsClaim), rule.Group)
	}
	if strings.HasPrefix(rule.addressRule(), "@") && who.isPersonalGoogleAccount() {
		return false
	}
	return rule.matchesAddress(who.text("email")) && who.verified()
}

// isPersonalGoogleAccount reports whether no organization manages the account. It can have an address in any domain, and
// keeps that address after the person has left.
func (c claims) isPersonalGoogleAccount() bool {
	return strings.TrimPrefix(c.text("iss"), "https://") == "accounts.google.com" && !c.has("hd")
}

// otherTenants returns the person's tenants besides that of the first matching rule, or nil. In each tenant, the
// first match decides. A rule for admins counts only as the very first match, so that an earlier one can restrict it.
func (o *openID) otherTenants(who claims, first Access) *trigger.Grants {
	var others trigger.Grants
	for _, rule := range o.Access {
		isNew := rule.Tenant != "" && rule.Tenant != first.Tenant && others.RoleIn(rule.Tenant) == ""
		if isNew && o.matches(rule, who) {
			others = append(others, trigger.Grant{Tenant: rule.Tenant, Role: rule.Role})
		}
	}
	if first.Role == trigger.RoleAdmin || others == nil {
		return nil
	}
	return &others
}

// access returns the first rule that matches the person, or why there is none.
func (o *openID) access(who claims) (a Access, why string) {
	unverified := false
	for _, rule := range o.Access {
		if o.matches(rule, who) {
			return rule, ""
		}
		unverified = unverified || (rule.matchesAddress(who.text("email")) && !who.verified())
	}
	switch {
	case unverified:
		return a, "your email address is not verified at the identity provider"
	case who.has("_claim_names") && !who.has(o.GroupsClaim):
		return a, "the identity provider left out your groups, probably because there are too many; ask the server’s administrator"
	case slices.ContainsFunc(o.Access, func(rule Access) bool { return rule.addressRule() != "" }):
		return a, "neither your groups nor your email address may sign in here; ask the server’s administrator"
	}
	return a, "none of your groups may sign in here; ask the server’s administrator"
}

// groupsLogged is how many groups a log line lists.
const groupsLogged = 200

// describe adds to a log line what an administrator needs to write a rule for the person.
func (o *openID) describe(line *zerolog.Event, who claims) {
	groups := who.list(o.GroupsClaim)
	line.Str("person", who.name()).Bool("email_verified", who.verified()).
		Strs("groups", groups[:min(len(groups), groupsLogged)]).Strs("claims", slices.Sorted(maps.Keys(who)))
}
