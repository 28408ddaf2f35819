package web

import (
	"bytes"
	"cmp"
	"encoding/json"
	"fmt"
	"net/http"

	"github.com/klauspost/compress/gzip"

	"github.com/triggerd/triggerd/internal/store/seal"
	"github.com/triggerd/triggerd/pkg/trigger"
)

// formResult records the response to a form. It implements http.ResponseWriter.
type formResult struct {
	Status  int
	Headers http.Header
	Body    []byte
}

func (r *formResult) Header() http.Header { return r.Headers }

func (r *formResult) WriteHeader(status int) { r.Status = cmp.Or(r.Status, status) }

func (r *formResult) Write(b []byte) (int, error) {
	r.Body = append(r.Body, b...)
	return len(b), nil
}

// send writes the recorded response.
func (r *formResult) send(w http.ResponseWriter) {
	for name, values := range r.Headers {
		if name == "Set-Cookie" {
			values = append(w.Header()[name], values...)
		}
		w.Header()[name] = values
	}
	w.WriteHeader(cmp.Or(r.Status, http.StatusOK))
	_, _ = w.Write(r.Body) //nolint:gosec // a handler has written this body, and its template has escaped it
}

// cookie returns the value that the response gives a cookie; "" if it sets none.
func (r *formResult) cookie(name string) string {
	for _, line := range r.Headers.Values("Set-Cookie") {
		if cookie, err := http.ParseSetCookie(line); err == nil && cookie.Name == name {
			return cookie.Value
		}
	}
	return ""
}

// sealer returns the Sealer of a submission's result for one session. Its key derives from the session's token and
// the form's key, so it needs no seal key, and neither another session nor a reader of the database can open the result.
func (s submission) sealer(session string) (trigger.Sealer, error) {
	return seal.New(s.derive("result for " + session))
}

// saveResult stores a response for the visitor's session, and for the session that the response starts, if any.
func (p *Pages) saveResult(c *call, sent submission, result *formResult) error {
	var packed bytes.Buffer
	zip := gzip.NewWriter(&packed)
	if err := cmp.Or(json.NewEncoder(zip).Encode(result), zip.Close()); err != nil {
		return fmt.Errorf("encode the result: %w", err)
	}
	sessions := []string{p.session(c.Request)}
	if started := result.cookie(p.sessionCookie()); started != "" {
		sessions = append(sessions, started)
	}
	receipt := &trigger.Receipt{ID: sent.resultID(), Revision: 1, At: p.Store.Now()}
	for _, session := range sessions {
		sealer, err := sent.sealer(session)
		if err != nil {
			return err
		}
		sealed, err := sealer.Seal(receipt.ID, packed.Bytes())
		if err != nil {
			return err
		}
		receipt.FormResult = append(receipt.FormResult, sealed)
	}
	return p.Store.Receipts().Save(c.Context(), receipt)
}

// openResult returns a stored response; nil if it has expired, or is not for the visitor's session.
func (p *Pages) openResult(c *call, sent submission, stored *trigger.Receipt) (*formResult, error) {
	if !p.Store.Now().Before(trigger.KeyOf(stored).ExpireAt) { // a store deletes it only later
		return nil, nil
	}
	sealer, err := sent.sealer(p.session(c.Request))
	if err != nil {
		return nil, err
	}
	for _, sealed := range stored.FormResult {
		if packed, err := sealer.Open(stored.ID, sealed); err == nil {
			return unpackResult(packed)
		}
	}
	return nil, nil
}

func unpackResult(packed []byte) (*formResult, error) {
	zip, err := gzip.NewReader(bytes.NewReader(packed))
	if err != nil {
		return nil, fmt.Errorf("decode the result: %w", err)
	}
	var result formResult
	return &result, json.NewDecoder(zip).Decode(&result)
}
