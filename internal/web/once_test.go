package web

import (
	"context"
	"encoding/json"
	"net/http"
	"net/http/httptest"
	"net/url"
	"regexp"
	"slices"
	"strings"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/triggerd/triggerd/pkg/trigger"
)

// replica is a further server for the pages of a site. It records the changes that it asks the API for.
type replica struct {
	*Pages
	mu      sync.Mutex
	changes []string
}

func (s *site) replica() *replica {
	r := &replica{}
	params := s.pages.Params
	params.API = http.HandlerFunc(func(w http.ResponseWriter, call *http.Request) {
		got := &formResult{Headers: http.Header{}}
		s.api.ServeHTTP(got, call)
		got.send(w)
		isDryRun := strings.HasSuffix(call.URL.Path, "/dry-run") || strings.HasSuffix(call.URL.Path, "/preview")
		if call.Method != http.MethodGet && !isDryRun && got.Status < http.StatusBadRequest {
			r.mu.Lock()
			defer r.mu.Unlock()
			r.changes = append(r.changes, call.Method+" "+call.URL.Path)
		}
	})
	r.Pages = New(params)
	return r
}

// sentForm is a form as a browser sends it.
type sentForm struct {
	session, path string
	values        []string
}

// as returns the same form in another session.
func (f sentForm) as(session string) sentForm {
	f.session = session
	return f
}

func (f sentForm) request(ctx context.Context) *http.Request {
	form := url.Values{formKey: {"key-of-the-page"}}
	for pair := range slices.Chunk(f.values, 2) {
		if pair[0] == formKey {
			form.Del(formKey)
		}
		form.Add(pair[0], pair[1])
	}
	req := httptest.NewRequestWithContext(ctx, http.MethodPost, f.path, strings.NewReader(form.Encode()))
	req.Header.Set("Content-Type", "application/x-www-form-urlencoded")
	if f.session != "" {
		req.AddCookie(&http.Cookie{Name: "triggerd", Value: f.session})
	}
	return req
}

// send returns the response to a form. It follows no redirect.
func (r *replica) send(ctx context.Context, f sentForm) seen {
	w := httptest.NewRecorder()
	r.ServeHTTP(w, f.request(ctx))
	return seen{Status: w.Code, Header: w.Header(), Body: w.Body.String()}
}

var tokenText = regexp.MustCompile(`trg_[\w-]{20,}`)

// tokenForm returns an admin's form that creates a token.
func (s *site) tokenForm(t *testing.T) sentForm {
	t.Helper()
	return sentForm{s.token(t, trigger.RoleAdmin), "/w/acme/settings", []string{"name", "script", "role", "editor"}}
}

func TestForms_ARepeatWaitsForTheFirstResult(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		s := setupVirtual(t)
		form := s.tokenForm(t)
		first, second := s.replica(), s.replica()
		slow := make(chan struct{})
		s.Store.On("TokenSave", func(ctx context.Context) error {
			<-slow
			return ctx.Err()
		})
		// The second half of a double click cancels the first.
		firstHalf, cancel := context.WithCancel(t.Context())
		results := make([]seen, 4)
		var clicks sync.WaitGroup
		clicks.Go(func() { results[0] = first.send(firstHalf, form) })
		synctest.Wait()
		cancel()
		for i := 1; i < len(results); i++ {
			clicks.Go(func() { results[i] = second.send(t.Context(), form) })
		}
		time.Sleep(3 * time.Second)
		close(slow)
		clicks.Wait()

		require.Regexp(t, tokenText, results[0].Body)
		for _, got := range results[1:] {
			require.Equal(t, results[0], got)
		}
		require.Len(t, first.changes, 1)
		require.Empty(t, second.changes)
	})
}

func TestForms_AResultIsSealedForOneSessionAndTenMinutes(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		s := setupVirtual(t)
		form, r := s.tokenForm(t), s.replica()
		secret := tokenText.FindString(r.send(t.Context(), form).Body)
		require.NotEmpty(t, secret)
		s.Hidden = append(s.Hidden, secret) // also from the log
		receipts, err := s.Mem.Receipts().List(t.Context(), "")
		require.NoError(t, err)
		stored, err := json.Marshal(receipts)
		require.NoError(t, err)
		require.Contains(t, string(stored), "form_result")
		s.CheckHidden(t, "the receipts", string(stored))

		for _, session := range []string{s.token(t, trigger.RoleAdmin), "trg_unknown", ""} {
			require.NotContains(t, r.send(t.Context(), form.as(session)).Body, secret)
		}
		time.Sleep(10*time.Minute - time.Second)
		require.Contains(t, r.send(t.Context(), form).Body, secret)
		time.Sleep(time.Second)
		late := r.send(t.Context(), form)
		require.Equal(t, http.StatusConflict, late.Status)
		require.Contains(t, late.Body, "This form was already sent")
		require.NotContains(t, late.Body, secret)
		require.Len(t, r.changes, 1)
	})
}

func TestForms_AResultEndsWithItsSession(t *testing.T) {
	t.Parallel()
	s := setup(t)
	form, r := s.tokenForm(t), s.replica()
	require.Regexp(t, tokenText, r.send(t.Context(), form).Body)
	revoked := s.Send(t, s.token(t, trigger.RoleAdmin), http.MethodPost, "/v1/tokens/"+s.tokenID(t, form.session)+"/revoke", "", "")
	require.Equal(t, http.StatusOK, revoked.Status, revoked.Body)
	again := r.send(t.Context(), form)
	require.Equal(t, http.StatusUnauthorized, again.Status)
	require.NotRegexp(t, tokenText, again.Body)
}

func TestForms_AnInterruptedFormDoesNotActAgain(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		s := setupVirtual(t)
		form, r := s.tokenForm(t), s.replica()
		s.Store.Fail("ReceiptSave")
		require.Equal(t, http.StatusServiceUnavailable, r.send(t.Context(), form).Status)
		require.Empty(t, r.changes, "a form that can't be remembered does not act")
		s.Store.Heal()

		// The replica stores no result, as if it had died.
		s.Store.On("TokenSave", func(context.Context) error {
			s.Store.Fail("ReceiptSave")
			return nil
		})
		require.Regexp(t, tokenText, r.send(t.Context(), form).Body)
		s.Store.Heal()
		require.Contains(t, r.send(t.Context(), form).Body, "This form was already sent")
		require.Len(t, r.changes, 1)
	})
}

func TestAnotherKeyOrOtherValuesActAgain(t *testing.T) {
	t.Parallel()
	s := setup(t)
	token, r := s.token(t, trigger.RoleEditor), s.replica()
	comments := "/w/acme/cards/" + s.cardIn(t, token, "Door", "todo") + "/comments"
	for _, values := range [][]string{{"body", "Yes"}, {"body", "No"}, {"body", "Yes", formKey, "key-of-the-next-page"}} {
		r.send(t.Context(), sentForm{token, comments, values})
	}
	require.Len(t, r.changes, 3)
}

func TestAStrangersFormStoresNothing(t *testing.T) {
	t.Parallel()
	s := setup(t)
	r := s.replica()
	for _, session := range []string{"", "trg_unknown"} {
		r.send(t.Context(), sentForm{session, "/w/acme/pause", nil})
		r.send(t.Context(), sentForm{session, "/sign-in/invitation", []string{"code", "unknown"}})
	}
	receipts, err := s.Mem.Receipts().List(t.Context(), "")
	require.NoError(t, err)
	require.Empty(t, receipts)
}

func TestWithFormKeys(t *testing.T) {
	t.Parallel()
	for html, keys := range map[string]int{
		`<form method="post"></form><form role="search"></form><form id="a" method="post"><p></p></form>`: 2,
		`<form method="get"><button formmethod="post"></button></form>`:                                   1,
		`<form method="post" action="https://github.example/apps"></form>`:                                0,
		`<p>No form</p>`: 0,
	} {
		assert.Equal(t, keys, strings.Count(withFormKeys(html), formKey), html)
	}
	const form = `<form method="post"></form>`
	first := withFormKeys(form)
	require.NotEqual(t, first, withFormKeys(form), "each page has a new key")
}
