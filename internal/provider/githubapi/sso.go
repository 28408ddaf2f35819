package githubapi

import (
	"cmp"
	"net/http"
	"strings"

	"github.com/triggerd/triggerd/pkg/trigger"
)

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
