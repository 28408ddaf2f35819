package web

import (
	"context"
	"crypto/hmac"
	"crypto/rand"
	"crypto/sha256"
	"encoding/hex"
	"errors"
	"io"
	"net/http"
	"strings"
	"time"

	"github.com/triggerd/triggerd/internal/base/retry"
	"github.com/triggerd/triggerd/internal/client"
	"github.com/triggerd/triggerd/pkg/tracker"
	"github.com/triggerd/triggerd/pkg/trigger"
)

// A form acts once. Each page puts a random key into its forms. The first request with a key, an address and certain
// values stores a receipt, acts, and stores its response. Each repeat, on any replica, waits for that response.

// formKey is the name of the field with the key.
const formKey = "form-key"

// resultWait is how long after the first request a repeat still waits for its response.
const resultWait = time.Minute

// ReceiptStore is the part of a store that remembers the forms that were sent, and their tasks.
type ReceiptStore interface {
	Receipts() trigger.Table[trigger.Receipt]
	Now() time.Time
}

// withFormKeys adds a new key to each form that posts to this server. Users' text never matches, because it is escaped.
func withFormKeys(html string) string {
	field := `<input type="hidden" name="` + formKey + `" value="` + rand.Text() + `">`
	parts := strings.Split(html, "</form>")
	for i, part := range parts[:len(parts)-1] {
		form := part[max(0, strings.LastIndex(part, "<form")):]
		posts := strings.Contains(form, `method="post"`) // also a button's formmethod
		if posts && !strings.Contains(form, ` action="http`) {
			parts[i] += field
		}
	}
	return strings.Join(parts, "</form>")
}

// submission is a form that was sent with a key. Its repeats have the same submission.
type submission struct{ key, address, values string }

func (c *call) submission() submission {
	return submission{key: c.kept.key, address: c.URL.RequestURI(), values: c.PostForm.Encode()}
}

// derive returns a hash of the submission for one purpose. The key is never stored, so a reader of the database can
// neither test guesses of the values, nor find one hash from another.
func (s submission) derive(purpose string) []byte {
	mac := hmac.New(sha256.New, []byte(s.key))
	_, _ = io.WriteString(mac, purpose+"\x00"+s.address+"\x00"+s.values) // never fails
	return mac.Sum(nil)
}

func (s submission) receiptID() string { return "form/" + hex.EncodeToString(s.derive("receipt")) }

func (s submission) resultID() string { return s.receiptID() + "/result" }

// once runs act for the first request of a submission, and gives its response to the repeats. The caller has
// authenticated the visitor. A request without a key comes from no page, and always acts.
func (p *Pages) once(c *call, act func()) {
	if !p.readForm(c) {
		return
	}
	if c.kept.key == "" {
		act()
		return
	}
	sent := c.submission()
	// A browser cancels the first request of a double click.
	ctx := context.WithoutCancel(c.Context())
	err := p.Store.Receipts().Save(ctx, &trigger.Receipt{ID: sent.receiptID(), Revision: 1, ResourceID: sent.resultID(), At: p.Store.Now()})
	if errors.Is(err, tracker.ErrConflict) {
		p.repeat(c, sent)
		return
	}
	if err != nil {
		p.failToRemember(c, err)
		return
	}
	browser := c.w
	result := &formResult{Headers: http.Header{}}
	c.w = result
	c.Request = c.WithContext(ctx)
	act()
	if err := p.saveResult(c, sent, result); err != nil {
		p.Logger.Warn().Err(err).Msg("the result of a form could not be stored; a repeat is rejected")
	}
	result.send(browser)
}

// repeat responds to a submission that has acted already.
func (p *Pages) repeat(c *call, sent submission) {
	result, err := p.awaitResult(c, sent)
	switch {
	case err != nil:
		p.failToRemember(c, err)
	case result != nil:
		result.send(c.w)
	case c.fromScript():
		c.refuseScript(alreadySent)
	default:
		pg := errorPage(alreadySent.Status, alreadySent.Detail)
		pg.Title = "This form was already sent"
		p.respond(c, pg)
	}
}

var alreadySent = &client.Error{
	Status: http.StatusConflict, Problem: true,
	Detail: "nothing was done a second time, and the first result is not available. Check whether your change was made",
}

// repeatSignIn responds to the repeat of a form that has used up its own credential, as an invitation does, and
// reports whether the request is one. Other results end with their session.
func (p *Pages) repeatSignIn(c *call) (responded bool) {
	if c.Method != http.MethodPost {
		return false
	}
	if !p.readForm(c) {
		return true
	}
	if c.kept.key == "" {
		return false
	}
	result, err := p.awaitResult(c, c.submission())
	if err != nil || result == nil || result.cookie(p.sessionCookie()) == "" {
		return false
	}
	result.send(c.w)
	return true
}

// awaitResult returns the response to a submission's first request. It returns nil if there was no such request, if
// its replica has died, or if the response has expired or is another session's.
func (p *Pages) awaitResult(c *call, sent submission) (*formResult, error) {
	ctx := c.Context()
	first, err := p.Store.Receipts().Get(ctx, "", sent.receiptID())
	if errors.Is(err, tracker.ErrNotFound) {
		return nil, nil
	}
	if err != nil {
		return nil, err
	}
	for {
		stored, err := p.Store.Receipts().Get(ctx, "", sent.resultID())
		if err == nil {
			return p.openResult(c, sent, stored)
		}
		if !errors.Is(err, tracker.ErrNotFound) {
			return nil, err
		}
		age := p.Store.Now().Sub(first.At)
		if age >= resultWait {
			return nil, nil
		}
		if err := retry.Sleep(ctx, retry.Growing(age, 20*time.Millisecond, time.Second)); err != nil {
			return nil, err
		}
	}
}

// failToRemember responds if the store can't tell whether a form has acted.
func (p *Pages) failToRemember(c *call, err error) {
	if c.Context().Err() != nil {
		return
	}
	p.Logger.Warn().Err(err).Msg("the receipt of a form could not be stored or read")
	p.fail(c, &client.Error{Status: http.StatusServiceUnavailable, Problem: true, Detail: "the database did not respond. Retry in a moment"})
}
