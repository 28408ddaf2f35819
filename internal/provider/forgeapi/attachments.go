package forgeapi

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"net/http"

	"github.com/triggerd/triggerd/internal/base/rest"
	"github.com/triggerd/triggerd/internal/text/address"
)

// attachment returns the address at which the runner reaches a file of the forge; "" if a link leads elsewhere.
func (c *Client) attachment(link string) string {
	if path := cmp.Or(address.AttachmentPath(c.public, link), address.AttachmentPath(c.Server(), link)); path != "" {
		return c.Server() + path
	}
	return ""
}

// IsAttachment reports whether a link leads to a file of an issue or comment on the forge.
func (c *Client) IsAttachment(link string) bool { return c.attachment(link) != "" }

// downloads follows the forge's redirect to its storage, without the token.
var downloads = &http.Client{Timeout: requestTimeout, CheckRedirect: func(next *http.Request, via []*http.Request) error {
	if first := via[0].URL; next.URL.Host != first.Host || next.URL.Scheme != first.Scheme {
		next.Header.Del("Authorization")
	}
	if len(via) > 3 {
		return http.ErrUseLastResponse
	}
	return nil
}}

// Download returns the first bytes of an attachment. Only a rate limit counts as a fault of the surroundings, so
// that one lost file holds up no card.
func (c *Client) Download(ctx context.Context, link string, maxBytes int) ([]byte, error) {
	request, err := http.NewRequestWithContext(ctx, http.MethodGet, c.attachment(link), nil)
	if err != nil {
		return nil, err
	}
	request.Header.Set("User-Agent", "triggerd")
	request.Header.Set("Authorization", "token "+c.Token().Value())
	response, err := downloads.Do(request)
	if err != nil {
		return nil, errors.Unwrap(err) // the URL of a redirect has a signature
	}
	defer func() { _ = response.Body.Close() }()
	if response.StatusCode == http.StatusOK {
		return io.ReadAll(io.LimitReader(response.Body, int64(maxBytes)))
	}
	err = fmt.Errorf("%s responded with %d", c.Info().Title, response.StatusCode)
	if verdict := rest.Classify(response.StatusCode, response.Header, ""); verdict.Kind == rest.Limit {
		return nil, verdict.Mark(err)
	}
	return nil, err
}
