package api

import (
	"bytes"
	"context"
	"errors"
	"io"
	"strconv"
	"sync"
	"time"

	"github.com/danielgtaylor/huma/v2"

	"github.com/triggerd/triggerd/internal/base/bytelimit"
	"github.com/triggerd/triggerd/internal/base/httpcall"
)

const (
	// Bodies of more than smallBodyBytes share largeBodiesBytes. A call holds several copies of its body.
	smallBodyBytes   = 64 << 10
	largeBodiesBytes = 16 << 20
	// Bodies with more than fewValues values also share decodedBytes, because a short value takes valueBytes
	// once it is decoded.
	fewValues    = 1000
	valueBytes   = 256
	decodedBytes = 32 << 20
	// roomWait is how long a call waits for either. It is then rejected as an overload.
	roomWait = 10 * time.Second
)

var errNoRoom = errors.New("other calls hold the memory for large bodies")

// bodyPools has the memory for the large bodies of all calls. The zero value is ready.
type bodyPools struct {
	once          sync.Once
	text, decoded *bytelimit.Pool
}

// bodyRoom is what one call holds of the pools. It takes the text's part first, so no two calls wait for each other.
type bodyRoom struct {
	pools         *bodyPools
	call          huma.Context
	text, decoded *bytelimit.Hold
}

// open returns the room of a call. The caller must call its release.
func (p *bodyPools) open(call huma.Context) *bodyRoom {
	p.once.Do(func() {
		p.text = bytelimit.NewPool(largeBodiesBytes, largeBodiesBytes/2)
		p.decoded = bytelimit.NewPool(decodedBytes, decodedBytes/2)
	})
	return &bodyRoom{pools: p, call: call}
}

func (r *bodyRoom) release() {
	r.text.Release()
	r.decoded.Release()
}

func (r *bodyRoom) take(pool *bytelimit.Pool, size int) *bytelimit.Hold {
	ctx, cancel := context.WithTimeout(r.call.Context(), roomWait)
	defer cancel()
	return pool.Take(ctx, r.call.Param("tenant"), size)
}

// fitValues waits until the body may be decoded, and returns false if the call must be rejected.
func (r *bodyRoom) fitValues(values int) bool {
	if values <= fewValues {
		return true
	}
	r.decoded = r.take(r.pools.decoded, values*valueBytes)
	return r.decoded != nil
}

// read reads and decompresses the body up to the operation's limit. If the body may be longer, rest has
// the remaining part.
func (r *bodyRoom) read(compression httpcall.Compression) (body []byte, rest io.Reader, err error) {
	limit := r.call.Operation().MaxBodyBytes
	r.startDeadline()
	source := r.call.BodyReader()
	if source == nil {
		return nil, nil, nil
	}
	// Compression can enlarge a body a little, and a stream of empty blocks need never end.
	if source, err = compression.Reader(io.LimitReader(source, 2*limit)); err != nil {
		return nil, nil, err
	}
	limited := io.LimitReader(source, limit)
	body, err = io.ReadAll(io.LimitReader(limited, smallBodyBytes+1))
	if err == nil && len(body) > smallBodyBytes {
		body, err = r.readLarge(body, limited, compression)
	}
	if int64(len(body)) >= limit {
		rest = source
	} else if err == nil {
		_ = r.call.SetReadDeadline(time.Time{}) // the operation may take longer
	}
	return body, rest, err
}

// readLarge waits for room, and reads what follows the beginning of a body.
func (r *bodyRoom) readLarge(beginning []byte, source io.Reader, compression httpcall.Compression) ([]byte, error) {
	size := int(r.call.Operation().MaxBodyBytes)
	length, err := strconv.Atoi(r.call.Header("Content-Length"))
	announced := err == nil && length > 0 && compression == ""
	if announced {
		size = min(size, length)
	}
	_ = r.call.SetReadDeadline(time.Time{}) // the wait is not the sender's fault
	if r.text = r.take(r.pools.text, size); r.text == nil {
		return nil, errNoRoom
	}
	r.startDeadline()
	body := bytes.NewBuffer(beginning)
	if announced {
		body.Grow(max(0, size-len(beginning)) + bytes.MinRead)
	}
	_, err = body.ReadFrom(source)
	r.text.Keep(body.Len())
	return body.Bytes(), err
}

func (r *bodyRoom) startDeadline() {
	if timeout := r.call.Operation().BodyReadTimeout; timeout > 0 {
		_ = r.call.SetReadDeadline(time.Now().Add(timeout))
	}
}
