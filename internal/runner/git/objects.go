package git

import (
	"bufio"
	"context"
	"errors"
	"fmt"
	"io"
	"strconv"
	"strings"
)

// Object is a commit, a tree or a file's content.
type Object struct {
	// Type is commit, tree or blob. Path is one of the object's paths.
	ID, Type, Path string
	Size           int64
	// Content is valid until the visit ends.
	Content io.Reader
}

// Objects visits what pushing a commit would send to a remote that has some others.
func (t Tree) Objects(ctx context.Context, commit string, others []string, visit func(Object) error) error {
	list, err := t.Run(ctx, append([]string{"rev-list", "--objects", commit, "--not"}, others...)...)
	if err != nil {
		return err
	}
	from, to := io.Pipe()
	defer func() { _ = from.Close() }()
	go func() {
		to.CloseWithError(t.stream(ctx, strings.NewReader(list), to, "cat-file", "--batch=%(objectname) %(objecttype) %(objectsize) %(rest)"))
	}()
	in := bufio.NewReader(from)
	for {
		header, err := in.ReadString('\n')
		if errors.Is(err, io.EOF) {
			return nil
		}
		if err != nil {
			return err
		}
		fields := strings.SplitN(strings.TrimSuffix(header, "\n"), " ", 4)
		if len(fields) < 4 {
			return fmt.Errorf("git cat-file: %s", header)
		}
		size, _ := strconv.ParseInt(fields[2], 10, 64)
		content := &io.LimitedReader{R: in, N: size}
		if err := visit(Object{ID: fields[0], Type: fields[1], Path: fields[3], Size: size, Content: content}); err != nil {
			return err
		}
		if _, err := io.CopyN(io.Discard, in, content.N+1); err != nil { // a line break follows the content
			return err
		}
	}
}
