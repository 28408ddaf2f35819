package compat_test

import (
	"crypto/sha256"
	"encoding/hex"
	"encoding/json"
	"io/fs"
	"os"
	"path"
	"regexp"
	"strings"
	"time"

	"github.com/stretchr/testify/require"
	"go.mongodb.org/mongo-driver/v2/bson"
)

const snapshotName = "runner.json.gz"

// snapshot is a machine whose processes have ended.
type snapshot struct {
	RecordedAt time.Time
	// Root and Forge are the directory and the forge's address that the files mention.
	Root, Forge string
	// Pulls has the branches of the open pull requests, oldest first.
	Pulls []string
	Files []snapshotFile
}

// snapshotFile is a file, a directory, or a symbolic link whose target is Data.
type snapshotFile struct {
	Name string
	Mode fs.FileMode
	Data []byte
	// ModTime is restored unchanged: the runner recognizes the files of --setup by it.
	ModTime time.Time
}

func (m *machine) forgeAddress() string { return strings.TrimPrefix(m.forge.URL, "http://") }

// restore fills the machine from a release's snapshot, as if that was recorded here a minute ago.
func (m *machine) restore(r release) {
	t := m.t
	var s snapshot
	require.NoError(t, json.Unmarshal(r.gunzip(t, snapshotName), &s))
	shift := time.Since(s.RecordedAt).Truncate(time.Second) - time.Minute
	relocate := strings.NewReplacer(s.Root, m.root, s.Forge, m.forgeAddress()).Replace
	moveDocument := func(doc bson.D) (moved bson.D) {
		text, err := bson.MarshalExtJSON(shifted(doc, shift), true, false)
		require.NoError(t, err)
		require.NoError(t, bson.UnmarshalExtJSON([]byte(relocate(string(text))), true, &moved))
		return moved
	}
	for _, file := range s.Files {
		name := m.path(strings.Replace(file.Name, processDir(s.Root), processDir(m.root), 1))
		text := relocate(string(file.Data))
		switch {
		case file.Mode.IsDir():
			require.NoError(t, os.MkdirAll(name, file.Mode.Perm()))
		case file.Mode.Type() == fs.ModeSymlink:
			require.NoError(t, os.Symlink(text, name))
		case path.Ext(name) == ".db":
			require.NoError(t, os.WriteFile(name, file.Data, file.Mode))
			rewriteDocuments(t, name, moveDocument)
		case path.Ext(name) == ".json":
			require.NoError(t, os.WriteFile(name, []byte(shiftedText(text, shift)), file.Mode))
		default:
			require.NoError(t, os.WriteFile(name, []byte(text), file.Mode))
			require.NoError(t, os.Chtimes(name, file.ModTime, file.ModTime))
		}
	}
	for _, branch := range s.Pulls {
		m.repo.Open(m.repo, branch)
	}
}

// processDir returns the directory in which a runner records its processes. Its name depends on the worktrees' path.
func processDir(root string) string {
	sum := sha256.Sum256([]byte(path.Join(root, "clone.worktrees/acme/agent")))
	return "clone/.git/triggerd-runners/" + hex.EncodeToString(sum[:4])
}

var jsonTime = regexp.MustCompile(`2\d{3}-\d\d-\d\dT[^"]+`)

// shiftedText returns JSON with all its times moved.
func shiftedText(text string, by time.Duration) string {
	return jsonTime.ReplaceAllStringFunc(text, func(match string) string {
		at, err := time.Parse(time.RFC3339Nano, match)
		if err != nil {
			return match
		}
		return at.Add(by).Format(time.RFC3339Nano)
	})
}
