package serve

import (
	"time"

	"github.com/alecthomas/kong"

	"github.com/triggerd/triggerd/pkg/tracker"
)

// EffectiveRunRetention returns --run-retention, or --launch-retention if only that was given, even with its default value.
func (f timingFlags) EffectiveRunRetention(parsed *kong.Context) (time.Duration, error) {
	switch {
	case f.RunRetention <= 0:
		return 0, tracker.Fieldf("--run-retention", "must be positive")
	case wasGiven(parsed, "launch-retention") && !wasGiven(parsed, "run-retention"):
		return f.RowRetention, nil
	}
	return f.RunRetention, nil
}
