package web

import (
	"fmt"
	"hash/crc32"
	"strings"

	"github.com/triggerd/triggerd/internal/model/runlog"
	"github.com/triggerd/triggerd/internal/rule/wording"
)

// logItem is an entry of a run's log on its page, or several successful calls in one fold.
type logItem struct {
	runlog.Entry
	// ID stays the same while the log grows, so that a live update keeps a fold open.
	ID    string
	Calls []logItem
}

// foldedCallsMin is how many successful calls in a row share a fold.
const foldedCallsMin = 4

// logItems lays out a log.
func logItems(entries []runlog.Entry) (items []logItem) {
	var calls []logItem
	endCalls := func() {
		if len(calls) >= foldedCallsMin {
			all := runlog.Entry{At: calls[0].At, Kind: runlog.Passed, Title: wording.Plural(len(calls), "call")}
			calls = []logItem{{Entry: all, ID: calls[0].ID + "-all", Calls: calls}}
		}
		items = append(items, calls...)
		calls = nil
	}
	seen := make(map[uint32]int)
	for _, entry := range entries {
		sum := crc32.ChecksumIEEE([]byte(entry.At.String() + entry.Title))
		seen[sum]++
		item := logItem{Entry: entry, ID: fmt.Sprintf("log-%x-%d", sum, seen[sum])}
		if entry.Kind == runlog.Passed {
			calls = append(calls, item)
			continue
		}
		endCalls()
		items = append(items, item)
	}
	endCalls()
	return items
}

// Open reports whether the item's body shows without a click.
func (i logItem) Open() bool {
	return i.Kind == runlog.Failed || i.Kind == runlog.Ended || i.Kind == runlog.Plan
}

// Speech returns the whole text of what an agent or a person has said; "" for other items.
func (i logItem) Speech() string {
	if i.Kind != runlog.Message && i.Kind != runlog.Reply {
		return ""
	}
	return strings.TrimSpace(i.Title + "\n" + i.Body)
}
