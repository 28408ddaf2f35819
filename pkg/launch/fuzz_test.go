package launch

import (
	"net/http"
	"slices"
	"strconv"
	"strings"
	"testing"
	"time"
	"unicode"

	"github.com/stretchr/testify/require"

	"github.com/triggerd/triggerd/internal/base/signature"
	"github.com/triggerd/triggerd/pkg/trigger"
)

// Whatever stands in the headers of a launch, it is accepted only with the signature of its content, and
// in time. A $ stands for the right signature.
func FuzzVerifyHeaders(f *testing.F) {
	now := time.Unix(1_772_366_400, 0)
	f.Add(testKey, "1772366400", "$", "", `{"type":"launch"}`)
	f.Add(testKey, "1772366400", "v1,AAAA $ v2,x", testKey, "")
	f.Add("a.b", "1772366400", "$", "", "")
	f.Add("a", "+1772366401", "$", "b", "x")
	f.Add("a", "99999999999", "v1,", "", "x")
	f.Fuzz(func(t *testing.T, id, timestamp, signatures, key, body string) {
		right := signature.Sign(testSecret, id, timestamp, []byte(body))
		header := http.Header{}
		for name, value := range map[string]string{
			signature.HeaderWebhookID: id, signature.HeaderWebhookTimestamp: timestamp, HeaderWebhookSignature: strings.ReplaceAll(signatures, "$", right), HeaderIdempotencyKey: key,
		} {
			header.Set(name, value)
		}
		if Verify(testSecret, header, []byte(body), now, time.Minute) != nil {
			return
		}
		seconds, err := strconv.ParseInt(timestamp, 10, 64)
		require.NoError(t, err)
		require.InDelta(t, now.Unix(), seconds, 60)
		require.True(t, slices.Contains(strings.Fields(header.Get(HeaderWebhookSignature)), right))
		require.True(t, key == "" || key == id)
		require.Error(t, Verify(testSecret, header, []byte(body+" "), now, time.Minute))
		require.Error(t, Verify(append([]byte("x"), testSecret...), header, []byte(body), now, time.Minute))
		require.Error(t, Verify(testSecret, header, []byte(body), now.Add(3*time.Minute), time.Minute))
	})
}

// Whatever a bot answers, what is kept of it is short, on one line, and without the bot's secret. A $
// stands for the secret.
func FuzzAnswer(f *testing.F) {
	const secret = "open-sesame-please"
	f.Add("application/json", `{"run_id":"r1","url":"https://ci.example/1","state":"running","text":"on it"}`)
	f.Add("application/json", `{"run_id":"$","text":"with $","state":"failed","url":"https://ci.example/?t=$"}`)
	f.Add("application/json", `{"state":"failed","text":"open-\u001b[0msesame-please"}`)
	f.Add("application/problem+json", `{"detail":"the token $ is \"wrong\"","errors":[{"message":"x"}]}`)
	f.Add("text/plain", "\x1b[31mno $\x00\r\n\\u006fpen-sesame-please")
	f.Add("text/html", "<p>$</p>")
	f.Fuzz(func(t *testing.T, media, text string) {
		body := []byte(strings.ReplaceAll(text, "$", secret))
		r := &trigger.LaunchRequest{Bot: trigger.BotSpec{URL: "https://ci.example/launch"}, Secret: []byte(secret)}
		fit := func(text string, most int) {
			require.NotContains(t, text, secret)
			require.LessOrEqual(t, len(text), most)
			require.False(t, strings.ContainsFunc(text, unicode.IsControl), "%q", text)
		}
		fit(said(http.Header{"Content-Type": {media}}, body, r), 250)
		accepted, run, err := judge(200, body, r)
		require.True(t, accepted)
		require.NoError(t, err)
		kept := run.Clean()
		fit(kept.Text, 550)
		fit(kept.URL, 2048)
		fit(kept.RunID, trigger.RunIDMaxBytes)
		require.Equal(t, kept, kept.Clean())
		if report, err := ParseReport(body); err == nil {
			require.True(t, report.State == "" || slices.Contains(reportStates, report.State))
			require.Equal(t, report.Clean(), report.Clean().Clean())
		}
	})
}
