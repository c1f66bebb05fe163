"""Prints the accuracy of scikit-learn's linear SVM on tf-idf of words, and of words, pairs and character sequences.

Standard input has two JSON lists, of the pairs of a text and a label to learn, and of those to test.
"""
import json
import sys

from sklearn.feature_extraction.text import TfidfVectorizer
from sklearn.pipeline import make_pipeline, make_union
from sklearn.svm import LinearSVC

learned, tested = json.load(sys.stdin)
words = TfidfVectorizer(sublinear_tf=True)
ngrams = make_union(TfidfVectorizer(sublinear_tf=True, ngram_range=(1, 2)),
                    TfidfVectorizer(sublinear_tf=True, ngram_range=(2, 5), analyzer="char_wb"))
for features in words, ngrams:
    model = make_pipeline(features, LinearSVC(dual=True, random_state=0)).fit(*zip(*learned))
    print(model.score(*zip(*tested)))
