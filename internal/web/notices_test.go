package web

import (
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/triggerd/triggerd/pkg/tracker"
)

func TestNoticeWords(t *testing.T) {
	t.Parallel()
	ok := tracker.Notice{Name: "test", Result: "success"}
	failed := tracker.Notice{Name: "lint <b>", Result: "timed_out", URL: "https://github.com/octo/hello/runs/1?a&b"}
	link := `<a href="https://github.com/octo/hello/runs/1?a&amp;b">`
	for _, c := range []struct {
		kind tracker.Kind
		list []tracker.Notice
		want string
	}{
		{tracker.KindReview, []tracker.Notice{{Result: "approved", URL: failed.URL}}, link + "approved it</a>"},
		{tracker.KindReview, []tracker.Notice{{Result: "commented"}}, "reviewed it"},
		{tracker.KindCheckRun, []tracker.Notice{failed}, "ran the check " + link + "lint &lt;b&gt;</a>: timed out"},
		{tracker.KindWorkflowRun, []tracker.Notice{ok, ok}, "ran 2 workflows: 2 successful"},
		{tracker.KindCheckRun, []tracker.Notice{ok, failed, ok}, "ran 3 checks: " + link + "lint &lt;b&gt;</a> (timed out) and 2 successful"},
		{tracker.KindCheckRun, []tracker.Notice{{Result: "a"}, {Result: "a"}, {Result: "a"}, {Result: "a"}, {Result: "a"}, {Result: "a"}, ok}, "ran 7 checks:  (a),  (a),  (a),  (a),  (a), 1 more unsuccessful and 1 successful"},
	} {
		require.Equal(t, c.want, string(noticeWords(c.kind, c.list).html()))
	}
}
