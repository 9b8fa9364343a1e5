// SPDX-License-Identifier: Apache-2.0

using System.Buffers;
using System.Globalization;
using System.Text;

namespace Raft.Metrics;

/// <summary>Writes the Prometheus text format, version 0.0.4.</summary>
public sealed class MetricWriter
{
    /// <summary>The <c>Content-Type</c> header value for this format.</summary>
    public const string ContentType = "text/plain; version=0.0.4; charset=utf-8";

    private const int NumberBytesMax = 32;

    private readonly IBufferWriter<byte> _output;

    internal MetricWriter(IBufferWriter<byte> output) => _output = output;

    internal void Header(string name, string type, string help) =>
        Encoding.UTF8.GetBytes($"# HELP {name} {help}\n# TYPE {name} {type}\n", _output);

    internal void Sample(string name, string labels, double value) => Sample(name, suffix: "", labels, value);

    internal void Sample(string name, string suffix, string labels, double value)
    {
        var (open, close) = labels.Length == 0 ? ("", " ") : ("{", "} ");
        WriteLine([name, suffix, open, labels, close], value);
    }

    internal void Bucket(string name, string labels, string bound, long count) =>
        WriteLine([name, "_bucket{", labels, labels.Length == 0 ? "le=\"" : ",le=\"", bound, "\"} "], count);

    /// <summary>Asks for the memory of a line once, because each request to an HTTP response takes a lock.</summary>
    private void WriteLine(ReadOnlySpan<string> texts, double value)
    {
        var characters = 0;
        foreach (var text in texts)
        {
            characters += text.Length;
        }

        var line = _output.GetSpan(Encoding.UTF8.GetMaxByteCount(characters) + NumberBytesMax + 1);
        var length = 0;
        foreach (var text in texts)
        {
            length += Encoding.UTF8.GetBytes(text, line[length..]);
        }

        value.TryFormat(line[length..], out var digits, provider: CultureInfo.InvariantCulture);
        length += digits;
        line[length] = (byte)'\n';
        _output.Advance(length + 1);
    }
}
