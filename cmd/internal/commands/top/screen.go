package top

import (
	"context"
	"fmt"
	"os"
	"os/signal"
	"syscall"
	"time"

	"golang.org/x/term"

	"github.com/jubatus/jubatus-go/internal/wait"
	"github.com/jubatus/jubatus-go/rpc/web/overview"
)

const (
	enter = "\x1b[?1049h\x1b[?25l\x1b[?7l" // the alternate screen, without cursor and line wrap
	leave = "\x1b[?7h\x1b[?25h\x1b[?1049l"
	retry = time.Second
)

// watch shows the cluster until the user ends it.
func watch(ctx context.Context, out *os.File, s source) error {
	// Ask once before switching to the alternate screen, so that an error stays visible.
	if _, _, err := s.get(ctx); err != nil {
		return err
	}
	ctx, cancel := context.WithCancel(ctx)
	defer cancel()
	if in := int(os.Stdin.Fd()); term.IsTerminal(in) {
		before, err := term.MakeRaw(in)
		if err != nil {
			return fmt.Errorf("read keys: %w", err)
		}
		defer term.Restore(in, before) //nolint:errcheck // there is nothing else to try
		go waitForKey(cancel)
	}
	resized := make(chan os.Signal, 1)
	signal.Notify(resized, syscall.SIGWINCH)
	defer signal.Stop(resized)

	views, failures := make(chan *overview.View), make(chan error)
	done := make(chan struct{})
	go func() {
		defer close(done)
		s.keepFollowing(ctx, views, failures)
	}()
	defer func() { cancel(); <-done }()

	fmt.Fprint(out, enter)
	defer fmt.Fprint(out, leave)
	view, trouble := &overview.View{}, ""
	for {
		select {
		case <-ctx.Done():
			return nil
		case <-resized:
		case view = <-views:
			trouble = ""
		case err := <-failures:
			trouble = err.Error() + "; trying again"
		}
		if err := draw(out, view, trouble); err != nil {
			return err
		}
	}
}

// draw replaces what the terminal shows.
func draw(out *os.File, view *overview.View, trouble string) error {
	width, height, err := term.GetSize(int(out.Fd()))
	if err != nil || width <= 0 || height <= 0 {
		width, height = 80, 24
	}
	lines := render(view, width, height)
	if trouble != "" {
		lines[0] = line{{red, trouble}}.cut(width)
	}
	frame := []byte("\x1b[H")
	for i, l := range lines {
		if i > 0 {
			frame = append(frame, "\r\n"...)
		}
		frame = append(l.append(frame, true), "\x1b[K"...)
	}
	if _, err := out.Write(append(frame, "\x1b[J"...)); err != nil {
		return fmt.Errorf("write to the terminal: %w", err)
	}
	return nil
}

// waitForKey calls quit when the user presses q, ^C or ^D.
func waitForKey(quit func()) {
	defer quit()
	key := make([]byte, 1)
	for {
		if n, err := os.Stdin.Read(key); err != nil || n == 1 && (key[0] == 'q' || key[0] == 3 || key[0] == 4) {
			return
		}
	}
}

// keepFollowing sends views, and errors when there are none, until ctx is done.
func (s source) keepFollowing(ctx context.Context, views chan<- *overview.View, failures chan<- error) {
	for ctx.Err() == nil {
		err := s.follow(ctx, func(v *overview.View) {
			select {
			case views <- v:
			case <-ctx.Done():
			}
		})
		select {
		case failures <- err:
		case <-ctx.Done():
		}
		wait.Sleep(ctx, retry)
	}
}
