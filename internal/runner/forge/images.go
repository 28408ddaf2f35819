package forge

import (
	"context"
	"errors"
	"fmt"
	"io"
	"net/http"
	"net/url"
	"regexp"
	"strings"
	"time"

	"github.com/triggerd/triggerd/internal/runner/cause"
)

// attachmentPath matches the paths below a forge's address at which it serves the files of issues and comments.
var attachmentPath = regexp.MustCompile(`^(/\w[\w.-]*/\.?[\w-][\w.-]*)?/(attachments|user-attachments/assets|assets/\d+)/[\w-]+$`)

// attachment returns the address at which the runner reaches a file of the forge; "" if a link leads elsewhere.
func (f *Forge) attachment(link string) string {
	u, err := url.Parse(link)
	if err != nil || u.Host == "" || !f.Has(link) {
		return ""
	}
	server, _ := url.Parse(f.Server)
	if path, below := strings.CutPrefix(u.EscapedPath(), server.Path); below && attachmentPath.MatchString(path) {
		return f.Server + path
	}
	return ""
}

// IsAttachment reports whether a link leads to a file of an issue or comment on the forge.
func (f *Forge) IsAttachment(link string) bool { return f.attachment(link) != "" }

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
func (f *Forge) Download(ctx context.Context, link string, maxBytes int) ([]byte, error) {
	request, err := http.NewRequestWithContext(ctx, http.MethodGet, f.attachment(link), nil)
	if err != nil {
		return nil, err
	}
	request.Header.Set("User-Agent", "triggerd")
	request.Header.Set("Authorization", "token "+f.CurrentToken())
	response, err := downloads.Do(request)
	if err != nil {
		return nil, errors.Unwrap(err) // the URL of a redirect has a signature
	}
	defer func() { _ = response.Body.Close() }()
	if response.StatusCode == http.StatusOK {
		return io.ReadAll(io.LimitReader(response.Body, int64(maxBytes)))
	}
	err = fmt.Errorf("%s responded with %d", f.Product, response.StatusCode)
	if kind, until := cause.OfResponse(response, "", time.Now()); kind == cause.Limit {
		return nil, &cause.Error{Err: err, Kind: kind, Until: until}
	}
	return nil, err
}
