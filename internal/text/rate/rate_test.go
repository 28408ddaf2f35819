package rate

import (
	"testing"

	"github.com/stretchr/testify/require"
)

func TestParse(t *testing.T) {
	t.Parallel()
	for typed, stored := range map[string]string{
		"": "", " ": "", "5/s": "5/s", "5/second": "5/s", "300 / min": "300/m", "300/M": "300/m", "1,000 per hour": "1000/h",
		"10 requests a minute": "10/m", "60 an hour": "60/h", "20 req/sec": "20/s", "5/1s": "5/s", "5\u00a0/\u00a0s": "5/s",
	} {
		r, err := Parse(typed)
		require.NoError(t, err, typed)
		require.Equal(t, stored, r.String(), typed)
	}
	for _, typed := range []string{"0/s", "fast", "5", "-1/s", "0.5/s", "1,5/s", "5/d", "5/ms", "5/month", "5/10s", "99999999999999999999/s"} {
		_, err := Parse(typed)
		require.Error(t, err, typed)
	}
}

func TestBurst(t *testing.T) {
	t.Parallel()
	for text, burst := range map[string]int{"50/s": 50, "300/m": 5, "90/m": 1, "1/h": 1} {
		require.Equal(t, burst, Stored(text).Burst(), text)
	}
}
