package forgeapi

import (
	"bytes"
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"net/http"

	"golang.org/x/net/html"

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
	data, err := c.download(ctx, c.attachment(link), c.Token().Value(), maxBytes)
	if !c.params.SignsImages || !errors.Is(err, errNoFile) {
		return data, err
	}
	// GitHub hides a private repository's attachments from a fine-grained token, but signs links for it.
	signed, signErr := c.signedLink(ctx, link)
	switch {
	case rest.KindOf(signErr) == rest.Limit:
		return nil, signErr
	case signed == "":
		return nil, err
	}
	return c.download(ctx, signed, "", maxBytes)
}

// signedLink returns the address of an image in the repository's rendered Markdown; "" if the forge gives no new one.
func (c *Client) signedLink(ctx context.Context, link string) (string, error) {
	body, _ := json.Marshal(map[string]string{"text": "![](" + link + ")", "mode": "gfm", "context": c.repository})
	var rendered bytes.Buffer
	if err := c.Send(ctx, http.MethodPost, "/markdown", body, &rendered); err != nil {
		return "", err
	}
	for tags := html.NewTokenizer(&rendered); tags.Next() != html.ErrorToken; {
		for _, attribute := range tags.Token().Attr {
			if attribute.Key == "src" && attribute.Val != link {
				return attribute.Val, nil
			}
		}
	}
	return "", nil
}

var errNoFile = errors.New("responded with 404")

// download returns the first bytes at an address. The token may be empty.
func (c *Client) download(ctx context.Context, from, token string, maxBytes int) ([]byte, error) {
	request, err := http.NewRequestWithContext(ctx, http.MethodGet, from, nil)
	if err != nil {
		return nil, errors.New("its address is invalid") // and may have a signature
	}
	request.Header.Set("User-Agent", "triggerd")
	if token != "" {
		request.Header.Set("Authorization", "token "+token)
	}
	response, err := downloads.Do(request)
	if err != nil {
		return nil, errors.Unwrap(err) // the URL of a redirect has a signature
	}
	defer func() { _ = response.Body.Close() }()
	if response.StatusCode == http.StatusOK {
		return io.ReadAll(io.LimitReader(response.Body, int64(maxBytes)))
	}
	if response.StatusCode == http.StatusNotFound {
		return nil, fmt.Errorf("%s %w", c.Info().Title, errNoFile)
	}
	err = fmt.Errorf("%s responded with %d", c.Info().Title, response.StatusCode)
	if verdict := rest.Classify(response.StatusCode, response.Header, ""); verdict.Kind == rest.Limit {
		return nil, verdict.Mark(err)
	}
	return nil, err
}
