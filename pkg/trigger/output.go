package trigger

import (
	"context"
	"time"
	"unicode/utf8"

	"github.com/triggerd/triggerd/internal/text/redact"
)

const (
	// RunOutputMaxBytes is how much of a run's output is kept: the end.
	RunOutputMaxBytes = 64 << 10
	// outputAfterEnd is how long after the end of its run a bot may still send the output.
	outputAfterEnd = 10 * time.Minute
)

// RunOutput is the end of what the latest run of a row printed.
type RunOutput struct {
	TenantID   string `json:"tenant_id"`
	EffectID   string `json:"effect_id"`
	Generation int    `json:"generation"`
	Text       string `json:"text"`
}

// RunOutputs is an optional interface of a Store. It keeps outputs apart from their rows, so that
// lists and claims don't read them. EffectRemoveMany and TenantPurge delete them with the rows.
type RunOutputs interface {
	// RunOutputPut stores the output of a row, and replaces an earlier one.
	RunOutputPut(ctx context.Context, output *RunOutput) error
	// RunOutputGet returns the output of a row, or tracker.ErrNotFound.
	RunOutputGet(ctx context.Context, tenantID, effectID string) (*RunOutput, error)
}

// CleanOutput returns output as it may be stored and shown: plain text without secrets, of which
// the last RunOutputMaxBytes are kept. It masks before it cuts, so no part of a secret remains.
func CleanOutput(text string) string {
	text = redact.Secrets(redact.Terminal(text))
	from := max(0, len(text)-RunOutputMaxBytes)
	for from < len(text) && !utf8.RuneStart(text[from]) {
		from++
	}
	return text[from:]
}

// AcceptsOutput reports whether the holder of a report URL may replace the row's output: during its
// own run, which may count as lost, and shortly after it.
func (e *Effect) AcceptsOutput(generation int, claim string, bot *BotSpec, now time.Time) bool {
	if generation != e.Generation || bot.Kind == BotPull && claim != e.ClaimID {
		return false
	}
	return e.State == StateRunning && !e.LatestRun().Exited || e.Reason == ReasonRunLost || now.Sub(e.UpdatedAt) < outputAfterEnd
}
