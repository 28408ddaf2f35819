package duration_test

import (
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/triggerd/triggerd/internal/text/duration"
)

func TestParse(t *testing.T) {
	t.Parallel()
	const day = 24 * time.Hour
	for text, want := range map[string]time.Duration{
		"0": 0, "200ms": 200 * time.Millisecond, "-1h": -time.Hour, "1h30m0s": 90 * time.Minute, "1ns": 1,
		"30d": 30 * day, "1d12h": 36 * time.Hour, "1.5d": 36 * time.Hour, "1w": 7 * day, "2D": 2 * day, "0d": 0,
		"2 days": 2 * day, " 1 Week, 2 days ": 9 * day, "1h 30m": 90 * time.Minute, "1H30M": 90 * time.Minute,
		"90 mins": 90 * time.Minute, "2 hrs": 2 * time.Hour, "10 seconds": 10 * time.Second, "500 ms": 500 * time.Millisecond,
	} {
		got, err := duration.Parse(text)
		require.NoError(t, err, text)
		require.Equal(t, want, got, text)
	}
	for text, want := range map[string]string{
		"": "such as", "30": "such as", "d": "such as", "1dx": "such as", "1d12": "such as", "3 months": "write 90d", "1y": "write 365d",
		"1,5h": "such as", "1d,5h": "such as", "1 000h": "such as", "1e3d": "such as", "1:30": "such as", "1d-1h": "such as",
		"6M": "minutes or months", "999999d": "290 years", "15000w 15000w": "290 years",
	} {
		_, err := duration.Parse(text)
		require.ErrorContains(t, err, want, text)
	}
}
