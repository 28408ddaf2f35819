package gitea_test

import (
	"testing"

	"github.com/stretchr/testify/require"
)

func testDueDates(t *testing.T, f *fixture) {
	f.Hook(t, f.address, secret)
	issue := f.Open(t, outsider, "Dated")
	require.Equal(t, new(""), f.next(t).Issue.Due)
	for _, date := range []string{"2037-03-31", "2037-10-25", "", "2038-01-01"} {
		issue.SetDue(t, writer, date)
		require.Equal(t, &date, f.read(t, issue).Issue.Due)
	}
	require.Equal(t, []string{"writer due >2037-03-31", "writer due 2037-03-31>2037-10-25", "writer due 2037-10-25>", "writer due >2038-01-01"}, actions(f.read(t, issue)))

	issue.Comment(t, writer, "Later")
	d := f.next(t)
	require.Equal(t, "issue_comment.created", d.Event, "a due date has no webhook of its own")
	require.Equal(t, new("2038-01-01"), d.Issue.Due)
}
