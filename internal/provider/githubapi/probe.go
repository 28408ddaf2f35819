package githubapi

import (
	"cmp"
	"context"
	"fmt"
	"net/http"
	"strings"
	"time"

	"github.com/triggerd/triggerd/pkg/trigger"
)

// ProbePages is how many pages of a project's items ProjectChanged checks with one request, which costs
// one point.
const ProbePages = 5

// probeQuery requests ProbePages pages at once, each from its own cursor.
var probeQuery = func() string {
	var variables, pages strings.Builder
	for i := range ProbePages {
		fmt.Fprintf(&variables, ", $after%d: String, $want%[1]d: Boolean = false", i)
		fmt.Fprintf(&pages, "    page%d: items(first: 100, after: $after%[1]d) @include(if: $want%[1]d) { ...page }\n", i)
	}
	return "query($project: ID!" + variables.String() + ") {\n  project: node(id: $project) { ... on ProjectV2 {\n" + pages.String() + `  } }
}
fragment page on ProjectV2ItemConnection {
  pageInfo { hasNextPage endCursor }
  nodes { updatedAt status: fieldValueByName(name: "Status") { ... on ProjectV2ItemFieldSingleSelectValue { updatedAt } } }
}`
}()

// probePage has only the times of a page of items.
type probePage struct {
	PageInfo pageInfo
	Nodes    [100]struct {
		UpdatedAt time.Time
		Status    struct{ UpdatedAt time.Time }
	}
}

// changed reports whether an item was updated at a time or later, or the page no longer ends at next.
func (p *probePage) changed(since time.Time, next string) bool {
	if p == nil || p.PageInfo.HasNextPage != (next != "") || next != "" && p.PageInfo.EndCursor != next {
		return true
	}
	for _, node := range p.Nodes {
		if !node.UpdatedAt.Before(since) || !node.Status.UpdatedAt.Before(since) {
			return true
		}
	}
	return false
}

// ProjectChanged reports whether an item of a project may have been added or updated at a time or later.
// cursors has what ProjectItems last returned as next for each page, and so ends with "".
//
// GitHub has no dependable filter for changed items, but it prices a request by its lists and not by their
// entries. So this is much cheaper than reading the items again.
func (c *Client) ProjectChanged(ctx context.Context, projectID string, cursors []string, since time.Time) (bool, error) {
	for first := 0; first < len(cursors); first += ProbePages {
		ends := cursors[first:min(first+ProbePages, len(cursors))]
		variables := map[string]any{"project": projectID}
		for i := range ends {
			variables[fmt.Sprint("want", i)] = true
			if first+i > 0 {
				variables[fmt.Sprint("after", i)] = cursors[first+i-1]
			}
		}
		got, err := query[struct {
			Project struct{ Page0, Page1, Page2, Page3, Page4 *probePage }
		}](ctx, c, probeQuery, variables)
		if err != nil {
			return false, err
		}
		p := &got.Project
		pages := [ProbePages]*probePage{p.Page0, p.Page1, p.Page2, p.Page3, p.Page4}
		for i, next := range ends {
			if pages[i].changed(since, next) {
				return true, nil
			}
		}
	}
	return false, nil
}

// AppInfo is what GitHub says of an App.
type AppInfo struct {
	Name string `json:"name"`
	URL  string `json:"html_url"`
	// Webhook is where its webhooks are sent; "" if it has no webhook.
	Webhook string `json:"-"`
}

// Info returns what GitHub says of the App.
func (a *App) Info(ctx context.Context) (*AppInfo, error) {
	info, err := get[AppInfo](ctx, a.self, "app")
	if err != nil {
		return nil, err
	}
	config, err := get[webhookConfig](ctx, a.self, "app/hook/config")
	if isNotFound(err) {
		return &info, nil
	}
	info.Webhook = config.URL
	return &info, err
}

// SetWebhook sets where the App's webhooks are sent, and what they are signed with.
func (a *App) SetWebhook(ctx context.Context, url, secret string) error {
	_, _, err := do[struct{}](ctx, a.self, answerMaxBytes, http.MethodPatch, "app/hook/config",
		&webhookConfig{URL: url, ContentType: "json", InsecureSSL: "0", Secret: secret})
	return err
}

// LatestDelivery returns how the latest delivery of the App's webhooks went; the zero Delivery if there
// was none.
func (a *App) LatestDelivery(ctx context.Context) (Delivery, error) {
	return latestDelivery(ctx, a.self, "app/hook")
}

// headerSSO is "required; url=…" if a token is not authorized for an organization's SAML single sign-on,
// and "partial-results; organizations=…" if a list omits such organizations.
const headerSSO = "X-GitHub-SSO"

// SSOError is the cause of a rejection that only authorizing the token for single sign-on fixes.
type SSOError struct {
	// URL is the page that authorizes the token. It expires, and so is not part of any stored message.
	URL string
}

func (*SSOError) Error() string {
	return "the organization requires SAML single sign-on: authorize the token for it in the token's settings, under Configure SSO"
}

// Advises tells package poll to show the message, and not the usual advice for the status.
func (*SSOError) Advises() {}

// ssoError returns nil unless a response's header asks for single sign-on. It accepts only links to the
// client's own server.
func (c *Client) ssoError(header http.Header) *SSOError {
	value := header.Get(headerSSO)
	if value == "" {
		return nil
	}
	server := strings.TrimRight(cmp.Or(c.server, trigger.GitHubServer), "/")
	_, link, _ := strings.Cut(value, "url=")
	if !strings.HasPrefix(link, server+"/") || !fits(link) {
		link = server + "/settings/tokens"
	}
	return &SSOError{URL: link}
}
