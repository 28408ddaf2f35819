package rest

import (
	"net/http"
	"strconv"
	"testing"
	"time"

	"github.com/stretchr/testify/require"
)

func TestClassify(t *testing.T) {
	t.Parallel()
	theirs := time.Date(2026, 5, 4, 12, 0, 0, 0, time.UTC)
	date := []string{theirs.Format(http.TimeFormat)}
	reset := []string{strconv.FormatInt(theirs.Unix()+600, 10)}
	limit := func(wait time.Duration) Verdict { return Verdict{Kind: Limit, Wait: wait, Definite: true} }
	final := func(kind Kind) Verdict { return Verdict{Kind: kind, Definite: true, Permanent: true} }
	for _, c := range []struct {
		status  int
		header  http.Header
		message string
		want    Verdict
	}{
		{403, http.Header{"Retry-After": {"90"}}, "", limit(90 * time.Second)},
		{403, http.Header{"Date": date, "X-Ratelimit-Remaining": {"0"}, "X-Ratelimit-Reset": reset}, "", limit(10 * time.Minute)},
		{403, http.Header{"X-Ratelimit-Remaining": {"7"}, "X-Ratelimit-Reset": reset}, "Resource not accessible", final(Login)},
		{403, nil, "You have exceeded a secondary rate limit", limit(time.Minute)},
		{403, nil, "No access to octo/rate-limit", final(Login)},
		{429, http.Header{"Retry-After": {"999999999999"}}, "", limit(waitMax)},
		{503, http.Header{"Date": date, "Retry-After": {theirs.Add(time.Minute).Format(http.TimeFormat)}}, "", Verdict{Kind: Outage, Wait: time.Minute, Definite: true}},
		{502, nil, "", Verdict{Kind: Outage}},
		{408, nil, "", Verdict{Kind: Outage, Definite: true}},
		{422, nil, "Add a rate limit is no valid title", final(Invalid)},
		{422, nil, "Validation Failed: was submitted too quickly", limit(time.Minute)},
		{301, nil, "", final(Invalid)},
	} {
		require.Equal(t, c.want, Classify(c.status, c.header, c.message), c)
	}
}
