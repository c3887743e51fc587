"""Trains the fraud model: a linear support vector machine for each kind of fraud, against all good mail."""

from typing import Any

import numpy as np
from scipy import sparse
from sklearn.svm import LinearSVC
from weights import curve_octets, file_octets, fractions, lay_out

VERSION = 1
# The order of FraudModel.Kind, and the distance between the keys of two kinds.
KINDS, KEY_SHIFT = ("request", "callback", "login", "qr"), 0x3C6EF3
# The influence of each group of FraudFeatures.
GROUPS = {"words": 1.0, "pairs": 1.0, "sender": 0.5, "shape": 0.5}
# Only features of this many model-written messages get a weight. Real mail shows which of them are harmless.
MESSAGES_FEWEST, REAL_WEIGHT = 2, 0.3
# The points begin where 3 % of the model-written good mail lie above, and reach the default of `tag` at 0.4 %.
# That mail was written to resemble fraud, so the rates of real mail are far lower.
START_RATE, TAG_RATE, TAG_POINTS, POINTS_HIGHEST = 0.03, 0.004, 5.0, 6.0


class Classifier:
    """Trained on the messages of a training.Mail that `mask` selects."""

    def __init__(self, mail: Any, mask: np.ndarray) -> None:
        self.mail = mail
        chosen = mask & mail.trainable & (~mail.spam | np.isin(mail.kind, KINDS))
        columns = [np.flatnonzero(each[chosen & mail.written].getnnz(axis=0) >= MESSAGES_FEWEST) for each in mail.fraud_matrices]
        matrix = sparse.hstack([each[:, kept] for each, kept in zip(mail.fraud_matrices, columns, strict=True)], format="csr")
        influence = np.repeat(list(GROUPS.values()), [len(kept) for kept in columns])
        keys = np.concatenate([each[kept] for each, kept in zip(mail.fraud_keys, columns, strict=True)])
        good = chosen & ~mail.spam
        self.biases, weights = [], []
        for kind in KINDS:
            bad = chosen & (mail.kind == kind)
            # A feature counts more, the more its shares in the two classes differ.
            in_bad, in_good = (matrix[each & mail.written].getnnz(axis=0) + 1.0 for each in (bad, good))
            scales = influence * np.abs(np.log(in_bad / in_bad.sum() / (in_good / in_good.sum()))) ** 0.5
            both = good | bad
            machine = LinearSVC(C=3, dual=True, tol=0.02, random_state=0)
            machine.fit(matrix[both] @ sparse.diags(scales), bad[both], sample_weight=np.where(mail.written[both], 1, REAL_WEIGHT))
            self.biases.append(machine.intercept_[0])
            weights.append(machine.coef_[0] * scales)
        self.unit = np.abs(weights).max() / 127
        self.table, self.steps = lay_out(np.concatenate([shifted(keys, index) for index in range(len(KINDS))]),
                                         np.round(np.concatenate(weights) / self.unit))

    def sums(self, mask: np.ndarray) -> np.ndarray:
        """As in FraudModel.likeliest."""
        groups = [(matrix[mask], keys) for matrix, keys in zip(self.mail.fraud_matrices, self.mail.fraud_keys, strict=True)]
        return np.max([bias + sum(matrix @ (self.steps[shifted(keys, index)] * self.unit) for matrix, keys in groups)
                       for index, bias in enumerate(self.biases)], axis=0)


def shifted(keys: np.ndarray, kind: int) -> np.ndarray:
    return (keys + kind * KEY_SHIFT) & 0xFFFFFF


class Calibration:
    """The points of each message, from a classifier that has seen neither the message nor its set of real sources."""

    def __init__(self, mail: Any, sites: list[tuple[str, ...]]) -> None:
        parts = mail.fold.copy()
        for number, site in enumerate(sites):
            parts[np.isin(mail.corpus, site)] = number
        sums = np.zeros(len(parts))
        for number in set(parts):
            sums[parts == number] = Classifier(mail, parts != number).sums(parts == number)
        start, tag = np.quantile(sums[mail.written & ~mail.spam], [1 - START_RATE, 1 - TAG_RATE])
        self.curve = ([start, start + (tag - start) * POINTS_HIGHEST / TAG_POINTS], [0, POINTS_HIGHEST])
        self.points = np.interp(sums, *self.curve)

    def file(self, classifier: Classifier) -> bytes:
        """As FraudModel reads it."""
        content = fractions(*classifier.biases, classifier.unit) + curve_octets(*self.curve) + classifier.table.tobytes()
        return file_octets(b"chappe fraud", VERSION, content)
