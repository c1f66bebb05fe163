package demo

import (
	"bytes"
	"encoding/csv"
	"fmt"
	"math/rand/v2"
	"strconv"
	"strings"

	"github.com/jubatus/jubatus-go/docs"
	"github.com/jubatus/jubatus-go/rpc/client"
)

// dataset is data for training and other data for tests.
type dataset struct {
	name        string
	rounds      int // how often all data are trained, each time followed by a MIX
	train, test []client.Example
}

func datasets() ([]dataset, error) {
	flowers, err := flowers()
	if err != nil {
		return nil, err
	}
	random := rand.New(rand.NewPCG(1, 2))
	return []dataset{
		split("irises", 10, flowers, random),
		split("sentences", 1, sentences(random, 900), random),
	}, nil
}

// split reserves a random third of the data for the test.
func split(name string, rounds int, all []client.Example, random *rand.Rand) dataset {
	random.Shuffle(len(all), func(i, j int) { all[i], all[j] = all[j], all[i] })
	third := len(all) / 3
	return dataset{name: name, rounds: rounds, train: all[third:], test: all[:third]}
}

var topics = map[string]string{
	"weather": "rain snow wind storm sun cloud cold warm fog thunder frost hail",
	"kitchen": "salt pepper oven bake butter flour soup taste onion simmer dough spice",
	"music":   "guitar drum chord melody song singer tempo album violin choir bass tune",
}

const filler = "the a of and is with for today some very this that was more our it"

// sentences returns random sentences in which two words depend on the topic.
// These are compounds such as stormcloud. There are too many for a single
// server to receive them all, but together, the servers receive most.
func sentences(random *rand.Rand, n int) []client.Example {
	labels := []string{"weather", "kitchen", "music"}
	common := strings.Fields(filler)
	all := make([]client.Example, n)
	for i := range all {
		label := labels[i%len(labels)]
		special := strings.Fields(topics[label])
		words := make([]string, 10)
		for w := range words {
			if w < 2 {
				words[w] = special[random.IntN(len(special))] + special[random.IntN(len(special))]
			} else {
				words[w] = common[random.IntN(len(common))]
			}
		}
		random.Shuffle(len(words), func(i, j int) { words[i], words[j] = words[j], words[i] })
		all[i] = client.Example{Label: label, Data: client.Datum{"text": strings.Join(words, " ")}}
	}
	return all
}

func flowers() ([]client.Example, error) {
	rows, err := csv.NewReader(bytes.NewReader(docs.Iris)).ReadAll()
	if err != nil {
		return nil, fmt.Errorf("read irises: %w", err)
	}
	names, rows := rows[0][:4], rows[1:]
	all := make([]client.Example, len(rows))
	for i, row := range rows {
		data := client.Datum{"one": 1} // a constant, with which the classifier can learn thresholds
		for j, name := range names {
			value, err := strconv.ParseFloat(row[j], 64)
			if err != nil {
				return nil, fmt.Errorf("read irises: line %d: %w", i+2, err)
			}
			data[name] = value
		}
		all[i] = client.Example{Label: row[len(names)], Data: data}
	}
	return all, nil
}
