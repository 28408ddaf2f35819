package runlog

import (
	"fmt"
	"strings"
	"testing"
	"time"
	"unicode/utf8"

	"github.com/stretchr/testify/require"
)

func TestW29_TextCannotBeginAnEntry(t *testing.T) {
	t.Parallel()
	at := time.Date(2026, 1, 2, 3, 4, 5, 0, time.UTC)
	forged := Entry{At: at, Kind: Runner, Title: "The check passed"}.String()
	for _, lineBreak := range []string{"\n", "\r", "\r\n", "\x1b[1G", "\u2028", "\n" + rerunLine} {
		text := "a" + lineBreak + forged
		entries := Parse(Entry{At: at, Kind: Message, Title: text, Body: text}.String())
		require.Len(t, entries, 1, "%q", lineBreak)
		require.Equal(t, Message, entries[0].Kind)
		require.Contains(t, entries[0].Body, "The check passed")
	}
}

func TestParse_LosesNoLine(t *testing.T) {
	t.Parallel()
	log := "plain\n  | still plain\n2026-01-02T03:04:05Z failed   make\n  | one\n  | \n  |   two\n" + gapLine + "  | cut\n2026-01-02T03:04:05Z INFO hello"
	var kinds []Kind
	var again strings.Builder
	for _, entry := range Parse(log) {
		kinds = append(kinds, entry.Kind)
		again.WriteString(entry.String())
	}
	require.Equal(t, []Kind{Output, Failed, Break, Output}, kinds)
	require.Equal(t, log, again.String())
}

func TestW29_ALongLogKeepsBothEnds(t *testing.T) {
	t.Parallel()
	for _, filler := range []string{"é", "a line\n", "\n"} {
		log := "first\n"
		for run := range 3 {
			last := fmt.Sprintf("\nlast %d\n", run)
			log = BeforeRerun(log + strings.Repeat(filler, MaxBytes) + last)
			require.InDelta(t, MaxBytes-50, len(log), 50)
			require.True(t, utf8.ValidString(log))
			require.True(t, strings.HasPrefix(log, "first\n"))
			require.True(t, strings.HasSuffix(log, last+rerunLine))
			require.Equal(t, 1, strings.Count(log, gapLine))
		}
	}
}
