package tracker

import (
	"strings"
	"testing"
	"unicode/utf8"

	"github.com/stretchr/testify/require"
)

func TestParseCommand(t *testing.T) {
	t.Parallel()
	for text, want := range map[string]Command{
		"/fix":                      {"fix", ""},
		"/fix use the cache":        {"fix", "use the cache"},
		" \r\n\t/FIX\r\nuse\nit \n": {"fix", "use\nit"},
		"\ufeff\u00a0/Fix\u00a0now": {"fix", "now"},
		"/fix: the test":            {"fix", "the test"},
		"/fix, please":              {"fix", "please"},
		"/fix!":                     {"fix", ""},
		"/fixed it":                 {"fixed", "it"},
		"/fix-ci /fix":              {"fix-ci", "/fix"},
		"/Prüfen bitte":             {"prüfen", "bitte"},
		"/fix.go is broken":         {},
		"/fix/it":                   {},
		"please /fix":               {},
		"> /fix":                    {},
		"`/fix`":                    {},
		"/ fix":                     {},
		"":                          {},
	} {
		require.Equal(t, want, ParseCommand(text), "%q", text)
	}
}

func TestTakeComment_KeepsAnExcerptOfALongOne(t *testing.T) {
	t.Parallel()
	card := &Card{}
	long := "/fix " + strings.Repeat("ü", CommentTextMaxBytes)
	e := card.TakeComment(Comment{ID: "long", Body: long})
	require.True(t, e.NewComment.Excerpt)
	require.LessOrEqual(t, len(e.NewComment.Body), CommentMaxBytes)
	require.True(t, utf8.ValidString(e.NewComment.Body))
	require.InDelta(t, CommentTextMaxBytes-2, len(e.Comment.Text), 2)
}
