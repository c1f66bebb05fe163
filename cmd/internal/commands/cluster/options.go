package cluster

import (
	"cmp"

	"github.com/urfave/cli/v2"

	"github.com/jubatus/jubatus-go/cmd/internal/cli/connect"
	"github.com/jubatus/jubatus-go/coord/ensemble"
)

// This file has the options that several commands share. The struct of each command is beside its action.

// options is a pointer to the struct with a command's options.
type options interface {
	// flags returns the flags that set the struct.
	flags() []cli.Flag
	// parse validates the options and the arguments, and adds the values of arguments to the struct.
	parse(args []string) error
}

// clusterOptions are the options of a command that works on a cluster.
type clusterOptions interface {
	options
	// find returns the cluster. It opens no connection.
	find(c *cli.Context) (connect.Cluster, error)
}

// location has the options that locate the cluster and this machine's member. The structs of the commands embed it.
type location struct{ coordDir, coordSlot string }

func (o *location) flags() []cli.Flag {
	return append(connect.ClusterFlags(),
		&cli.StringFlag{Name: "coord_dir", Usage: "`DIR` with this machine's coordination data, as given to its processes", Destination: &o.coordDir},
		&cli.StringFlag{Name: "coord_slot", Usage: "`ADDRESS` of this machine in the list, if its network interfaces do not show it", Destination: &o.coordSlot},
	)
}

// parse accepts any arguments.
func (*location) parse([]string) error { return nil }

func (*location) find(c *cli.Context) (connect.Cluster, error) { return connect.FindCluster(c) }

// config describes a cluster and this machine's member of it.
func (o *location) config(cluster connect.Cluster) ensemble.Config {
	config := ensemble.Config{Slots: cluster.Slots, TLS: cluster.TLS, Dir: o.coordDir, SlotFlag: o.coordSlot}
	if own := cluster.Own; own != nil {
		config.Dir = cmp.Or(config.Dir, own.Data())
		config.SlotFlag = cmp.Or(config.SlotFlag, own.Slot())
	}
	return config
}

// awaitModelsFlag returns the option --wait of the commands that load models.
func awaitModelsFlag(seconds *int) cli.Flag {
	return &cli.IntFlag{Name: "wait", Value: 300, Usage: "`SECONDS` to wait for models of jubatus model. Their load continues after that", Destination: seconds}
}
