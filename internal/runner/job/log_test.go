package job

import (
	"io"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/triggerd/triggerd/internal/text/runlog"
)

func TestW29_NoCutOrIndentDisguisesASecret(t *testing.T) {
	t.Parallel()
	const secret = "QQQQQQ\nWWWWWW"
	var out strings.Builder
	log := NewLog(&out)
	log.Secrets = func() []string { return []string{secret} }
	text := strings.Repeat(secret+" ", 3000)
	log.Text(runlog.Message, text)
	log.Outcome(runlog.Failed, text, text, 100)
	require.NotRegexp(t, "Q|W", out.String())
	require.Equal(t, 2, strings.Count(out.String(), cutMark))
	require.Less(t, out.Len(), 3*textEndBytes)
}

func TestLog_AnEntryBeginsItsOwnLine(t *testing.T) {
	t.Parallel()
	var out strings.Builder
	log := NewLog(&out)
	_, _ = io.WriteString(log, "50%")
	log.Note("Pushed.")
	require.Regexp(t, `^50%\n\S+ triggerd Pushed.\n$`, out.String())
}
