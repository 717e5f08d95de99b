"""Embeds the lines of a text file: embed.py TEXTS OUTPUT. The output has 384 little-endian floats for each line."""

import sys
from pathlib import Path

import numpy as np
import onnxruntime
from huggingface_hub import hf_hub_download
from tokenizers import Tokenizer

MODEL = "Xenova/all-MiniLM-L6-v2"
BATCH = 64

texts = Path(sys.argv[1]).read_text(encoding="utf-8").splitlines()
tokenizer = Tokenizer.from_file(hf_hub_download(MODEL, "tokenizer.json"))
tokenizer.enable_truncation(32)
tokenizer.enable_padding()
session = onnxruntime.InferenceSession(hf_hub_download(MODEL, "onnx/model.onnx"))

vectors = np.zeros((len(texts), 384), dtype="<f4")
# Texts of similar length need little padding.
order = np.argsort([len(tokenizer.encode(text).ids) for text in texts], kind="stable")
for start in range(0, len(texts), BATCH):
    rows = order[start : start + BATCH]
    tokens = tokenizer.encode_batch([texts[row] for row in rows])
    ids = np.array([t.ids for t in tokens], dtype=np.int64)
    mask = np.array([t.attention_mask for t in tokens], dtype=np.int64)
    states = session.run(None, {"input_ids": ids, "attention_mask": mask, "token_type_ids": np.zeros_like(ids)})[0]
    sums = (states * mask[:, :, None]).sum(axis=1)
    vectors[rows] = sums / np.linalg.norm(sums, axis=1, keepdims=True)
vectors.tofile(sys.argv[2])
