package githubapi

import "net/http"

// ShortTexts is a transport that cuts the long texts of JSON responses as they arrive, as a Client does.
// A "body" keeps more than a card can hold.
type ShortTexts struct{ Next http.RoundTripper }

// RoundTrip implements http.RoundTripper.
func (t ShortTexts) RoundTrip(r *http.Request) (*http.Response, error) {
	resp, err := t.Next.RoundTrip(r)
	if err == nil {
		resp.Body = &shortTexts{ReadCloser: resp.Body}
	}
	return resp, err
}
