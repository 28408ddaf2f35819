package changejson

import (
	"bytes"
	"encoding/json"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/triggerd/triggerd/pkg/tracker"
)

// largestWrite is a buffer that records the size of its largest write.
type largestWrite struct {
	bytes.Buffer
	largest int
}

func (w *largestWrite) Write(p []byte) (int, error) {
	w.largest = max(w.largest, len(p))
	return w.Buffer.Write(p)
}

// Stored digests are those of json.Marshal.
func TestWriteEqualsMarshal(t *testing.T) {
	t.Parallel()
	for _, unit := range []string{"😀", "\u2028é", "<\x01\">", "\x80", "\xf0\x9f"} {
		for shift := range 4 {
			text := strings.Repeat("x", shift) + strings.Repeat(unit, 2*textPiece/len(unit))
			change := tracker.CardChange{
				Key: "a", Version: 1, Title: new("short"), Body: new(text + "1"), Comment: text + "2",
				Create: &tracker.CardContent{Title: text + "3", Body: text + "4"}, Import: &tracker.CardContent{Body: text + "5"},
			}
			var got largestWrite
			require.NoError(t, Write(&got, change))
			want, err := json.Marshal(change)
			require.NoError(t, err)
			require.True(t, bytes.Equal(want, got.Bytes()), "%q after %d bytes", unit, shift)
			require.Less(t, got.largest, 7*textPiece)
		}
	}
}
