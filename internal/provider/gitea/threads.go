package gitea

import (
	"cmp"
	"slices"

	"github.com/triggerd/triggerd/pkg/tracker"
)

// lineComment is an inline comment that was read. The server has no threads, and shows the comments on a line together.
type lineComment struct {
	tracker.ReviewComment
	order      int64
	review     string
	commit     string // that was reviewed
	line       diffLine
	extraLines int
}

func (c *lineComment) place() tracker.Place {
	place := c.line.Place
	if c.extraLines > 0 {
		place.StartLine = place.Line
		place.Line += c.extraLines
	}
	return place
}

// diffLine identifies a line. blame is the commit that has last changed it.
type diffLine struct {
	tracker.Place
	blame string
}

// threadsOf groups the unresolved comments by their line. partial says that some reviews were not read.
func threadsOf(comments []lineComment, head string, partial bool) (threads []tracker.Thread) {
	slices.SortFunc(comments, func(a, b lineComment) int { return cmp.Compare(a.order, b.order) })
	index := make(map[diffLine]int)
	for _, c := range comments {
		if c.Resolved {
			continue
		}
		if _, ok := index[c.line]; !ok {
			index[c.line] = len(threads)
			threads = append(threads, tracker.Thread{Place: c.place(), Partial: partial})
		}
		t := &threads[index[c.line]]
		t.Outdated = c.commit != "" && c.commit != head // a push does not update its line
		t.Comments = append(t.Comments, tracker.ThreadComment{Remark: c.Remark, Review: c.review})
	}
	return threads
}
