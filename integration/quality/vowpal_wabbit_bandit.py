"""Runs Vowpal Wabbit's SquareCB on the labeled examples in standard input, with the
labels as arms, and prints its mean reward. The argument is the number of labels."""
import sys

import vowpalwabbit

model = vowpalwabbit.Workspace(f"--cbify {sys.argv[1]} --cb_explore_adf --squarecb --loss0 -1 --loss1 0 --quiet")
for line in sys.stdin:
    model.learn(line)
print(1 - model.get_sum_loss() / model.get_weighted_examples())
