package web

import (
	"cmp"
	"net/http"
	"net/url"
	"strings"
	"time"
	"unicode"
	"unicode/utf8"

	"github.com/triggerd/triggerd/pkg/tracker"
)

// Application is the product that sends its customers to the pages as members.
type Application struct {
	// Name replaces triggerd's name on members' pages.
	Name string
	// URL is the application's page that leads back with a new sign-in link. It may contain ${tenant}.
	URL string
}

const (
	tenantMark = "${tenant}"
	// applicationNameMax is in characters.
	applicationNameMax = 60
)

// Validate returns a tracker.FieldError for "name" or "url".
func (a *Application) Validate() error {
	isText := utf8.ValidString(a.Name) && !strings.ContainsFunc(a.Name, unicode.IsControl)
	if strings.TrimSpace(a.Name) == "" || !isText || utf8.RuneCountInString(a.Name) > applicationNameMax {
		return tracker.Fieldf("name", "must be one line of 1 to %d characters, such as Northwind", applicationNameMax)
	}
	example := strings.ReplaceAll(a.URL, tenantMark, "acme")
	if strings.Contains(example, "${") {
		return tracker.Fieldf("url", "may contain no placeholder other than %s", tenantMark)
	}
	u, err := url.Parse(example)
	isWeb := err == nil && (u.Scheme == "http" || u.Scheme == "https") && u.Hostname() != "" && u.User == nil
	if !isWeb || strings.ContainsFunc(example, unicode.IsSpace) {
		return tracker.Fieldf("url", "must be an http:// or https:// URL without a password, such as https://app.example/%s/automations", tenantMark)
	}
	return nil
}

// address returns the application's page for a tenant. If the URL needs a tenant and none is known, address returns
// the application's first page, or "" if the host depends on the tenant too.
func (a *Application) address(tenant string) string {
	if !strings.Contains(a.URL, tenantMark) {
		return a.URL
	}
	if tracker.ValidID(tenant) { // which needs no escaping
		return strings.ReplaceAll(a.URL, tenantMark, tenant)
	}
	const standIn = "tenant-unknown"
	u, err := url.Parse(strings.ReplaceAll(a.URL, tenantMark, standIn))
	if err != nil || strings.Contains(u.Host, standIn) {
		return ""
	}
	return u.Scheme + "://" + u.Host + "/"
}

// applicationLink is the application as a page shows it.
type applicationLink struct {
	Name string
	// URL is "" if it is unknown.
	URL string
}

// applicationFor returns the application for a member, and for a visitor who is not signed in. It returns nil for others.
func (p *Pages) applicationFor(c *call) *applicationLink {
	isStaff := c.Me != nil && !c.isMember()
	if p.Application == nil || isStaff {
		return nil
	}
	wanted := tenantOfPage(c.URL.Query().Get("to"))
	return &applicationLink{Name: p.Application.Name, URL: p.Application.address(cmp.Or(c.Tenant, wanted, c.ownTenant(), p.formerTenant(c.Request)))}
}

// ownTenant returns the tenant of the visitor's token; "" if there is none.
func (c *call) ownTenant() string {
	if c.Me == nil {
		return ""
	}
	return c.Me.Tenant
}

// tenantOfPage returns the tenant in a page's address; "" if there is none.
func tenantOfPage(address string) string {
	u, err := url.Parse(address)
	if err != nil {
		return ""
	}
	rest, ofTenant := strings.CutPrefix(u.Path, "/w/")
	if !ofTenant {
		return ""
	}
	tenant, _, _ := strings.Cut(rest, "/")
	return tenant
}

// memberCookie outlasts a member's session, and has its tenant. It grants nothing: it only tells a member's ended
// session from an operator's.
const (
	memberCookie    = "member-of"
	memberCookieAge = 365 * 24 * time.Hour
)

// formerTenant returns the tenant of the browser's latest session, if that was a member's.
func (p *Pages) formerTenant(r *http.Request) string {
	cookie, err := r.Cookie(p.hostCookie(memberCookie))
	if err != nil || p.Application == nil {
		return ""
	}
	return cookie.Value
}

// rememberMember keeps memberCookie in step with the visitor's session.
func (p *Pages) rememberMember(c *call) {
	known := p.formerTenant(c.Request)
	switch {
	case p.Application == nil:
	case c.isMember() && known != c.Me.Tenant:
		p.setCookie(c.w, p.hostCookie(memberCookie), c.Me.Tenant, int(memberCookieAge/time.Second))
	case !c.isMember() && known != "":
		p.setCookie(c.w, p.hostCookie(memberCookie), "", -1)
	}
}

// leadToApplication makes the browser go on to the application, if a member's session has ended. It sends no
// redirect, because browsers apply the policy's form-action and connect-src to those.
func (p *Pages) leadToApplication(c *call) {
	if p.formerTenant(c.Request) == "" || p.session(c.Request) != "" {
		return
	}
	if to := p.applicationFor(c).URL; to != "" {
		c.w.Header().Set("Refresh", "0; url="+to)
	}
}

// Product returns the name of the product that the visitor uses.
func (v *view) Product() string {
	if v.Application != nil {
		return v.Application.Name
	}
	return "triggerd"
}
