package cause

import (
	"errors"
	"fmt"
	"os"
	"syscall"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/triggerd/triggerd/internal/base/rest"
	"github.com/triggerd/triggerd/pkg/botkit"
)

func TestOfMessage(t *testing.T) {
	t.Parallel()
	for want, messages := range map[Kind][]string{
		Card: {
			`Internal error: API Error: 400 Output blocked by content filtering policy {"errorKind":"unknown"}`,
			"Prompt is too long", "429 rate_limit_exceeded: Request too large for the model", "prompt is too long: 250429 tokens > 200000 maximum", "Internal error", "Unbalanced quotation marks",
			"error: RPC failed; HTTP 413 curl 22 The requested URL returned error: 413", "fatal: couldn't find remote ref _",
		},
		Limit: {
			"API Error: Request rejected (429)", "exceeded retry limit, last status: 429 Too Many Requests",
			"API Error: 400 Your credit balance is too low", "You exceeded your current quota.", "You've hit your weekly limit",
		},
		Login: {
			"Internal error: invalid x-api-key", "batch response: Authorization error", `{"error":{"code":400,"message":"API key not valid."}}`, "OAuth token has expired",
			"fatal: Authentication failed for 'https_", "fatal: unable to access 'http_ The requested URL returned error: 403",
		},
		Outage: {
			"API Error: 529 Overloaded", "exception TypeError: fetch failed sending request", `{"error":{"code":500,"status":"INTERNAL"}}`,
			"Cannot connect to API: ECONNREFUSED", "ssh: Could not resolve hostname git.example", "The requested URL returned error: 502",
		},
		Machine: {"fatal: unable to write loose object file: No space left on device", "Disk quota exceeded"},
	} {
		for _, message := range messages {
			require.Equal(t, want, OfMessage(message), message)
		}
	}
}

func TestOfOutput(t *testing.T) {
	t.Parallel()
	require.Equal(t, Card, OfOutput("npm error code E404\nexpress-rate-limit@99 is not in this registry"))
	require.Equal(t, Outage, OfOutput("npm error code E503"))
	require.Equal(t, Outage, OfOutput("dial tcp: lookup packages.example: no such host"))
	require.Equal(t, Limit, OfOutput("reading https://packages.example/a.zip: 429 Too Many Requests"))
	require.Equal(t, Machine, OfOutput("npm error code ENOSPC"))
}

func TestVerdict(t *testing.T) {
	t.Parallel()
	own := errors.New("exit status 1: connection refused")
	require.Equal(t, own, Verdict(own), "an unmarked error's text does not count")
	require.ErrorAs(t, Verdict(&os.PathError{Op: "write", Err: syscall.ENOSPC}), new(*botkit.DeferredError))
	until := time.Now()
	limited := fmt.Errorf("open: %w", &rest.Error{Err: errors.New("slow down"), Kind: rest.Limit, Until: until})
	require.Equal(t, &botkit.DeferredError{Until: until, Text: "open: slow down"}, Verdict(limited))
}
