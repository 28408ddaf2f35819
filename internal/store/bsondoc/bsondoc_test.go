package bsondoc_test

import (
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/triggerd/triggerd/internal/store/bsondoc"
)

type document struct {
	Text  string `json:"text"`
	Bytes []byte `json:"bytes"`
}

func TestCallsShareNoMemory(t *testing.T) {
	t.Parallel()
	var want []document
	var raws [][]byte
	for _, size := range []int{10, 10_000, 1, 4096, 10} {
		text := strings.Repeat(string(rune('a'+len(want))), size)
		want = append(want, document{text, []byte(text)})
		raw, err := bsondoc.Marshal(want[len(want)-1])
		require.NoError(t, err)
		raws = append(raws, raw)

		_, err = bsondoc.Marshal(map[string]chan int{"unsupported": nil})
		require.Error(t, err)
	}
	got := make([]document, len(raws))
	for i, raw := range raws {
		require.Error(t, bsondoc.Unmarshal(raw[:len(raw)/2], &document{}))
		require.NoError(t, bsondoc.Unmarshal(raw, &got[i]))
		clear(raw)
	}
	require.Equal(t, want, got)
}
