package bench

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"net"
	"os"
	"strconv"
	"strings"
	"time"

	"github.com/jubatus/jubatus-go/rpc"
	"github.com/jubatus/jubatus-go/rpc/mpack"
	"github.com/jubatus/jubatus-go/rpc/outcome"
	"github.com/jubatus/jubatus-go/rpc/service"
)

// target is what a server, or a proxy for its cluster, says about itself.
type target struct {
	service *service.Service
	servers int
	empty   bool // whether it certainly has no data
	pid     int  // the server's process id; 0 if it is remote or there are several servers
}

// inspect reads the status of all servers of the named model.
func inspect(ctx context.Context, client *rpc.Client, name string) (*target, error) {
	result, err := client.CallArgs(ctx, "get_status", name)
	switch {
	case errors.Is(err, rpc.ErrMethodNotFound):
		return nil, errors.New("this is not a server or proxy of Jubatus")
	case outcome.Has(err, outcome.NoServer) && name == "":
		return nil, errors.New("this is a proxy: add the name of a cluster")
	case outcome.Has(err, outcome.NoServer):
		return nil, fmt.Errorf("this proxy has no running server of a cluster named %q; jubactl -c list shows their names", name)
	case err != nil:
		return nil, fmt.Errorf("get_status: %w", err)
	}
	all, err := parseStatus(result)
	if err != nil || len(all) == 0 {
		return nil, errors.New("get_status: the answer is not the status of a server")
	}
	t := &target{servers: len(all), empty: len(all) == 1}
	for _, status := range all {
		s, ok := service.Lookup(status["type"])
		if !ok {
			return nil, fmt.Errorf("there are no calls for servers of type %q", status["type"])
		}
		t.service = s
		t.empty = t.empty && isEmpty(status)
		if host, _, err := net.SplitHostPort(client.Addr()); err == nil && len(all) == 1 && (host == "localhost" || net.ParseIP(host).IsLoopback()) {
			t.pid = localProcess(status["pid"], status["PROGNAME"])
		}
	}
	return t, nil
}

// parseStatus decodes the result of get_status, which has one map for each server.
func parseStatus(result []byte) ([]map[string]string, error) {
	r := mpack.NewReader(result)
	servers, err := r.MapHeader()
	if err != nil {
		return nil, err
	}
	var all []map[string]string
	for range servers {
		if err := r.Skip(); err != nil {
			return nil, err
		}
		n, err := r.MapHeader()
		if err != nil {
			return nil, err
		}
		status := make(map[string]string)
		for range n {
			key, value, err := text(&r)
			if err != nil {
				return nil, err
			}
			status[key] = value
		}
		all = append(all, status)
	}
	return all, nil
}

func text(r *mpack.Reader) (key, value string, err error) {
	if key, err = r.String(); err == nil {
		value, err = r.String()
	}
	return key, value, err
}

// sizes are the keys of get_status whose values are zero while a model is empty. Each engine reports only some of them.
var sizes = []string{
	"update_count", "last_loaded", "num_classes", "num_features", "model_version", "weight_manager_version",
	"master_document_count", "diff_document_count", "num_id", "num_id_master", "num_id_diff", "max_id", "data",
	"global_node_num", "local_node_num", "all_keywords",
}

// isEmpty reports whether a server certainly has no data. It is false for a server in a cluster, which may hold its peers' data.
func isEmpty(status map[string]string) bool {
	if status["is_standalone"] != "1" || status["update_count"] == "" {
		return false
	}
	for _, key := range sizes {
		if v := status[key]; v != "" && v != "0" {
			return false
		}
	}
	return true
}

// localProcess returns the id of a process if it runs on this machine.
func localProcess(pid, program string) int {
	name, err := os.ReadFile("/proc/" + pid + "/comm")
	n, bad := strconv.Atoi(pid)
	if err != nil || bad != nil || program == "" || !strings.HasPrefix(program, strings.TrimSpace(string(name))) {
		return 0
	}
	return n
}

// processorTime returns the CPU time of a process, with a precision of 10 ms, or 0 if it is unknown.
func processorTime(pid int) time.Duration {
	stat, err := os.ReadFile(fmt.Sprintf("/proc/%d/stat", pid))
	if pid == 0 || err != nil {
		return 0
	}
	// The name, in parentheses, is the second field.
	fields := bytes.Fields(stat[bytes.LastIndexByte(stat, ')')+1:])
	if len(fields) < 13 {
		return 0
	}
	var ticks int
	for _, field := range fields[11:13] { // utime and stime
		n, err := strconv.Atoi(string(field))
		if err != nil {
			return 0
		}
		ticks += n
	}
	return time.Duration(ticks) * 10 * time.Millisecond
}
