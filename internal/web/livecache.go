package web

import (
	"crypto/sha256"
	"sync"
	"sync/atomic"

	"github.com/triggerd/triggerd/internal/base/cache"
	"github.com/triggerd/triggerd/pkg/trigger"
)

type liveKey struct {
	tenant, board string
	role          trigger.Role
	text          [sha256.Size]byte
}

// liveCache keeps what was made for the first visitor until the others have it too.
type liveCache struct {
	made cache.Map[liveKey, rendering]
	last atomic.Int64 // the number of the latest rendering
}

// rendering is what pages get for some messages. It shows the cards as they were when it was made.
type rendering struct {
	number int64
	result func() ([]byte, error)
}

// liveKept is how many changes a liveCache has. Streams that show the same one are at most a
// moment apart.
const liveKept = 100

// liveReader reads a liveCache for one stream.
type liveReader struct {
	*liveCache
	shown int64 // the page is at least as new as the rendering with this number
}

func (l *liveCache) reader() *liveReader { return &liveReader{l, l.last.Load()} }

// get returns a rendering that is newer than the page. A message can repeat on a later stream, and its
// first rendering would then put an outdated card on the board.
func (r *liveReader) get(key liveKey, produce func() ([]byte, error)) ([]byte, error) {
	shared := true
	made := r.made.Update(key, liveKept, func(kept rendering) rendering {
		if kept.number > r.shown {
			return kept
		}
		shared = false
		return rendering{r.last.Add(1), sync.OnceValues(produce)}
	})
	r.shown = made.number
	out, err := made.result()
	if shared && err != nil { // it may be the first visitor's alone, who has left or was signed out
		r.shown = r.last.Load()
		return produce()
	}
	return out, err
}
