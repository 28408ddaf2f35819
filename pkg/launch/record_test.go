package launch

import (
	"encoding/base64"
	"encoding/json"
	"fmt"
	"io"
	"net/http"
	"net/http/httptest"
	"net/url"
	"strings"
	"testing"
	"unicode/utf8"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/triggerd/triggerd/internal/text/redact"
	"github.com/triggerd/triggerd/pkg/trigger"
)

// These look like ordinary words, so only knowing them can mask them.
const (
	plainSecret = "currentcurrent+current/current&current"
	plainNext   = "rotatingrotating+rotating/rotating"
	plainReport = "http://127.0.0.1/r/acme/000000000001/ship~a1/00/reportcodereportcode?claim=k-12.claimcodeclaimcode"
)

// exchangeWith launches a bot that a handler serves at a path, and returns the record.
func exchangeWith(t *testing.T, path, body string, handler http.HandlerFunc) (x trigger.Exchange) {
	t.Helper()
	server := httptest.NewServer(handler)
	defer server.Close()
	h := NewHTTP(HTTPParams{Networks: Loopback})
	defer h.Close()
	_, err := h.Launch(t.Context(), trigger.LaunchRequest{
		Key: "key", Bot: trigger.BotSpec{URL: server.URL + path, Body: "{}"}, Body: body, Secret: []byte(plainSecret), NextSecret: []byte(plainNext),
		Record: func(recorded *trigger.Exchange) { x = *recorded },
	})
	require.NotZero(t, x.Status, err)
	return x
}

func TestW38_AnEchoRevealsNoSecret(t *testing.T) {
	t.Parallel()
	quote := func(text string) string {
		out, _ := json.Marshal(text)
		return strings.ReplaceAll(string(out), "/", `\/`)
	}
	entities := strings.NewReplacer("&", "&amp;", "+", "&#43;", "/", "&#x2F;").Replace
	for name, encode := range map[string]func(string) string{
		"plain":         strings.Clone,
		"JSON":          quote,
		"JSON twice":    func(s string) string { return quote(quote(s)) },
		"percent":       url.QueryEscape,
		"percent twice": func(s string) string { return url.QueryEscape(url.QueryEscape(s)) },
		"HTML in JSON":  func(s string) string { return quote(entities(s)) },
	} {
		var signatures []string
		x := exchangeWith(t, "/in/privateword?token=urlword", `{"title":"Hello","to":"`+plainReport+`"}`, func(w http.ResponseWriter, r *http.Request) {
			body, _ := io.ReadAll(r.Body)
			signatures = strings.Fields(r.Header.Get(HeaderWebhookSignature))
			fmt.Fprint(w, encode(fmt.Sprintln(r.RequestURI, signatures, string(body), plainSecret, plainNext, base64.StdEncoding.EncodeToString(body))))
		})
		assert.Contains(t, x.Response, "Hello", name)
		assert.Contains(t, x.Request, "Hello", name)
		require.Len(t, signatures, 2)
		secrets := []string{"current", "rotating", "reportcode", "claimcode", "privateword", "urlword", "eyJ0aXRs"}
		for _, signature := range signatures {
			for i := 3; i+8 < len(signature); i++ {
				secrets = append(secrets, signature[i:i+8])
			}
		}
		for _, secret := range secrets {
			assert.NotContains(t, fmt.Sprint(x), secret, name)
		}
	}
}

func TestW38_ASecretIsMaskedBeforeTheCut(t *testing.T) {
	t.Parallel()
	across := func(limit int) string { return strings.Repeat(".", limit-10) + plainSecret }
	x := exchangeWith(t, "/", across(4096), func(w http.ResponseWriter, _ *http.Request) { fmt.Fprint(w, across(2048)) })
	assert.Equal(t, strings.Repeat(".", 4086)+"***", x.Request)
	assert.Equal(t, strings.Repeat(".", 2038)+"***", x.Response)
	assert.True(t, x.RequestCut)

	x = exchangeWith(t, "/", "{}", func(w http.ResponseWriter, _ *http.Request) {
		w.Header().Set("Content-Length", "1000")
		fmt.Fprint(w, "broken at "+plainSecret[:20])
	})
	assert.Equal(t, "broken at ", x.Response)
	assert.True(t, x.ResponseCut)
}

func TestW38_AResponseStaysText(t *testing.T) {
	t.Parallel()
	const rejections = `{"errors":[{"field":"title"},{"password":"required"},{"token":"is too short"}],"id":"0b0e7c1a-77e1-4f0e-9d55-3c1f6a2b9e10"}`
	for response, want := range map[string]string{
		rejections:                         rejections,
		"<script>alert(1)</script>":        "<script>alert(1)</script>",
		"\x89PNG\r\n\x1a\n\x00\x00":        redact.Binary,
		"a\x1b[2J\u009b\u202e\xffb\r\nc\a": "a\ufffd[2J\ufffd\ufffd\ufffdb\nc\ufffd",
		strings.Repeat("\xff", 3000):       strings.Repeat("\ufffd", 2048/3),

		`{"password":"hunter2","session":"Zk3Qp9Lm2Xv7Rt5Bn8Wc4Yd"}`: `{"password":"***","session":"***"}`,
	} {
		x := exchangeWith(t, "/", "{}", func(w http.ResponseWriter, _ *http.Request) { fmt.Fprint(w, response) })
		assert.Equal(t, want, x.Response)
	}
}

func TestW38_AHugeResponseIsBounded(t *testing.T) {
	t.Parallel()
	megabyte := strings.Repeat("€", 1_000_000/3)
	for _, status := range []int{http.StatusOK, http.StatusBadRequest} {
		sent := 0
		x := exchangeWith(t, "/", "{}", func(w http.ResponseWriter, _ *http.Request) {
			w.WriteHeader(status)
			for ; sent < 100; sent++ {
				if _, err := io.WriteString(w, megabyte); err != nil {
					return
				}
			}
		})
		assert.Less(t, sent, 100, "the rest is not read")
		assert.LessOrEqual(t, len(x.Response), 2048)
		assert.True(t, utf8.ValidString(x.Response))
		assert.True(t, x.ResponseCut)
	}
}

func TestRecordedURLHasTheValuesOfTheLaunch(t *testing.T) {
	t.Parallel()
	values := trigger.URLValues{{Expression: "card.title", Value: "a b"}, {Expression: "report_url", Value: plainReport}}
	got := recordedURL("http://127.0.0.1/${secret}/${card.title}?to=${report_url}", values, nil)
	assert.Equal(t, "http://127.0.0.1/***/a%20b?to=hidden", got)
}

func TestCheckAddress(t *testing.T) {
	t.Parallel()
	for _, address := range []string{"http://127.0.0.1:1/${card.number}", "http://[::1]:1", "http://localhost:1/${secret}", "amqp://guest@127.0.0.1:1/"} {
		bot := &trigger.BotSpec{URL: address}
		require.ErrorContains(t, New(HTTPParams{}).CheckAddress(t.Context(), bot), "--bot-networks", address)
		require.NoError(t, New(HTTPParams{Networks: Loopback}).CheckAddress(t.Context(), bot), address)
	}
	require.NoError(t, New(HTTPParams{}).CheckAddress(t.Context(), &trigger.BotSpec{Kind: trigger.BotPull}))
}

func BenchmarkRecord(b *testing.B) {
	r := &trigger.LaunchRequest{Bot: trigger.BotSpec{URL: "http://127.0.0.1/launch"}, Secret: []byte(plainSecret), Body: `{"report_url":"` + plainReport + `"}`}
	header := http.Header{}
	require.NoError(b, NewHTTP(HTTPParams{}).sign(header, r))
	const item = `{"id":"0b0e7c1a-77e1-4f0e-9d55-3c1f6a2b9e10","status":"queued","created_at":"2027-01-02T10:00:00Z"},`
	for _, size := range []int{0, 100, 2000} {
		b.Run(fmt.Sprint(size, " bytes"), func(b *testing.B) {
			got := &delivery{status: http.StatusOK, body: []byte(strings.Repeat(item, size/len(item)))}
			for b.Loop() {
				record(r, header, got, 0)
			}
		})
	}
}
