package job

import (
	"io"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/triggerd/triggerd/internal/model/runlog"
)

func TestW29_NoCutOrIndentDisguisesASecret(t *testing.T) {
	t.Parallel()
	const secret = "QQQQQQ\nWWWWWW"
	var out strings.Builder
	log := NewLog(&out)
	log.Secrets.Add("a key", secret)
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

// The secrets of a set-up's .env are known only after its error has been worded.
func TestW29_AnErrorKeepsNoPartOfAWord(t *testing.T) {
	t.Parallel()
	const secret = "swordfish42"
	for after := range 300 {
		var tail Tail
		_, _ = tail.Write([]byte("rejected " + secret + " " + strings.Repeat("x", after) + " end"))
		masked := strings.ReplaceAll(tail.Suffix(), secret, "***")
		require.NotContains(t, masked, "2")
		require.Contains(t, masked, "end")
	}
}
