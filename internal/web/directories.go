package web

import (
	"cmp"
	"fmt"
	"net/url"
	"slices"

	"github.com/triggerd/triggerd/internal/api"
	"github.com/triggerd/triggerd/internal/base/cache"
	"github.com/triggerd/triggerd/internal/model/display"
	"github.com/triggerd/triggerd/internal/web/internal/editor"
	"github.com/triggerd/triggerd/pkg/tracker"
)

const (
	// pickersMax limits the cached pickers. One of 5,000 people takes about 1 MiB.
	pickersMax = 32
	// directoryBoardsMax limits the boards whose lists a trigger without a board offers. The API resolves the names
	// of the others.
	directoryBoardsMax = 20
	// directoryEntriesMax likewise limits their entries together.
	directoryEntriesMax = 2 * tracker.BoardPeopleMax
)

// directoryCache has the lists that were read last. A key has the versions of the boards, so no entry is ever outdated.
type directoryCache = cache.Map[string, editor.Directory]

// describe adds what the editor's menus and pickers need to a vocabulary. After using it, check c.directoryErr.
func (c *call) describe(words *editor.Vocabulary) error {
	var has api.Features
	_, err := c.api.Get(c.Context(), c.path("features"), nil, &has)
	words.Features = has.Set
	read := make(map[[2]string]editor.Directory)
	words.ReadDirectory = func(board, list string) editor.Directory {
		key := [2]string{board, list}
		if _, found := read[key]; !found && c.directoryErr == nil {
			boards := slices.DeleteFunc(slices.Clone(words.Boards), func(b api.Board) bool { return board != "" && b.Name != board })
			read[key], c.directoryErr = c.directory(boards, list)
		}
		return read[key]
	}
	return err
}

// directory returns the people or the labels of some boards, which the visitor has just read.
func (c *call) directory(boards []api.Board, list string) (editor.Directory, error) {
	declared := slices.DeleteFunc(slices.Clone(boards), func(b api.Board) bool { return !b.Declared })
	declared = declared[:min(len(declared), directoryBoardsMax)]
	if len(declared) == 0 {
		return editor.Directory{}, nil
	}
	var versions []byte
	for i := range declared {
		versions = fmt.Appendf(versions, " %s %d %d", declared[i].Name, declared[i].Version, declared[i].UpdatedAt.UnixNano())
	}
	key := fmt.Sprintf("%s %s %d%s", c.Tenant, list, len(boards), versions)
	if cached, found := c.directories.Get(key); found {
		return cached, nil
	}
	complete := len(declared) == len(boards)
	var lists []editor.BoardList
	total := 0
	titles := (&editor.Vocabulary{Boards: declared}).BoardOptions()
	for i := range declared {
		if total >= directoryEntriesMax {
			complete = false
			break
		}
		entries, err := allAt[tracker.BoardLabel](c, c.path("boards", declared[i].Name, list), url.Values{"limit": {"100"}})
		if err != nil {
			return editor.Directory{}, err
		}
		complete = complete && len(entries) > 0
		ofBoard := editor.BoardList{Board: declared[i].Name, Title: titles[i].Text}
		for _, e := range entries {
			ofBoard.Entries = append(ofBoard.Entries, editor.Option{Value: e.ID, Text: entryName(e)})
		}
		lists = append(lists, ofBoard)
		total += len(entries)
	}
	directory := editor.NewDirectory(lists, complete)
	c.directories.Put(key, directory, pickersMax)
	return directory, nil
}

// entryName returns what a picker calls a person or a label: "Mona", or with a group "Priority: High".
func entryName(e tracker.BoardLabel) string {
	name := display.Clean(e.Name)
	if name == "" && display.IsOpaque(e.ID) {
		name = "Unnamed"
	}
	if group := display.Clean(e.Group); group != "" {
		return group + ": " + cmp.Or(name, e.ID)
	}
	return name
}

// suggestionList is a datalist of the editor.
type suggestionList struct {
	ID string
	// Of identifies its content. The script sends it with a preview, and Kept then says that Names is left out.
	Of    string
	Kept  bool
	Names []string
}

// suggestions returns the names for the inputs of people and labels. Without a declared list, those are the ones in use.
func (c *call) suggestions(words *editor.Vocabulary, lists []editor.NameList) (out []suggestionList, err error) {
	for _, l := range lists {
		list := suggestionList{ID: l.ID, Of: l.ID + " " + l.Board}
		picker := words.Directory(l.Board, l.List).Picker
		switch list.Kept = slices.Contains(c.PostForm["has"], list.Of); {
		case list.Kept:
		case picker != nil:
			for _, o := range picker.Options() {
				list.Names = append(list.Names, o.Text)
			}
		case l.List == editor.PeopleList:
			list.Names = c.knownPeople(l.Board).Names()
		default:
			if list.Names, err = c.labels(); err != nil {
				return nil, err
			}
		}
		if picker == nil && words.Features.DeclaredBoards {
			list.Names = slices.DeleteFunc(list.Names, display.IsOpaque)
		}
		out = append(out, list)
	}
	return out, c.directoryErr
}
