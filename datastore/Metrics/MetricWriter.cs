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

    internal void Header(string name, string type, string help) => Text($"# HELP {name} {help}\n# TYPE {name} {type}\n");

    internal void Sample(string name, string labels, double value)
    {
        Text(name);
        if (labels.Length > 0)
        {
            Text("{");
            Text(labels);
            Text("}");
        }

        Text(" ");
        value.TryFormat(_output.GetSpan(NumberBytesMax), out var written, provider: CultureInfo.InvariantCulture);
        _output.Advance(written);
        Text("\n");
    }

    private void Text(string text) => Encoding.UTF8.GetBytes(text, _output);
}
