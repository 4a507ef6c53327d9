"""Fashion-MNIST, and WordNet's definitions as all-MiniLM-L6-v2 embeds them. Each set comes as rows and as queries."""

import gzip
import random
from importlib import import_module
from pathlib import Path
from typing import Any

numpy, onnxruntime = import_module("numpy"), import_module("onnxruntime")
hf_hub_download, Tokenizer = import_module("huggingface_hub").hf_hub_download, import_module("tokenizers").Tokenizer

PACKAGES = ("dataset-fashion-mnist", "wordnet-base")
IMAGES = Path("/usr/share/datasets/fashion-mnist")
WORDNET = Path("/usr/share/wordnet")
MODEL = "Xenova/all-MiniLM-L6-v2"
QUERY_COUNT = 200
TEXTS_AT_ONCE = 64
PADDING = 0


def images(count: int) -> tuple[Any, Any]:
    def read(name: str, wanted: int) -> Any:
        pixels = numpy.frombuffer(gzip.decompress((IMAGES / f"{name}-images-idx3-ubyte.gz").read_bytes()), numpy.uint8, offset=16)
        return pixels.reshape(-1, 784)[:wanted].astype(numpy.float32)

    return read("train", count), read("t10k", QUERY_COUNT)


def definitions() -> list[str]:
    """In an order that is the same each time, and mixes the topics."""
    lines = [line for kind in ("noun", "verb", "adj", "adv") for line in (WORDNET / f"data.{kind}").read_text().splitlines()]
    texts = sorted({line.split(" | ", 1)[1].split('; "')[0].strip() for line in lines if " | " in line})
    random.Random(1).shuffle(texts)
    return texts


def embed(texts: list[str]) -> Any:
    tokenizer = Tokenizer.from_file(hf_hub_download(MODEL, "tokenizer.json"))
    options = onnxruntime.SessionOptions()
    options.add_session_config_entry("session.intra_op.allow_spinning", "0")
    model = onnxruntime.InferenceSession(hf_hub_download(MODEL, "onnx/model.onnx"), options)
    vectors = numpy.zeros((len(texts), 384), numpy.float32)
    # Texts of about one length need little padding.
    order = sorted(range(len(texts)), key=lambda place: len(texts[place]))
    for start in range(0, len(order), TEXTS_AT_ONCE):
        places = order[start : start + TEXTS_AT_ONCE]
        tokens = [[token for token in tokenizer.encode(texts[place]).ids if token != PADDING] for place in places]
        length = max(map(len, tokens))
        ids = numpy.array([each + [PADDING] * (length - len(each)) for each in tokens])
        mask = (ids != PADDING).astype(ids.dtype)
        states = model.run(None, {"input_ids": ids, "attention_mask": mask, "token_type_ids": numpy.zeros_like(ids)})[0]
        vectors[places] = (states * mask[:, :, None]).sum(axis=1)
    return vectors / numpy.linalg.norm(vectors, axis=1, keepdims=True)


def texts(count: int, cache: Path) -> tuple[Any, Any]:
    """Embeds only the definitions that the cache lacks."""
    path, wanted = cache / "wordnet.npy", definitions()[: QUERY_COUNT + count]
    known = numpy.load(path) if path.exists() else numpy.zeros((0, 384), numpy.float32)
    if len(known) < len(wanted):
        print(f"embedding {len(wanted) - len(known):,} definitions", flush=True)
        known = numpy.concatenate([known, embed(wanted[len(known) :])])
        cache.mkdir(parents=True, exist_ok=True)
        numpy.save(path, known)
    return known[QUERY_COUNT : len(wanted)], known[:QUERY_COUNT]
