// SPDX-License-Identifier: Apache-2.0

using System.Buffers;
using System.IO.Pipelines;
using Microsoft.AspNetCore.Connections;

namespace Raft.Fuzzing.Tests.Targets;

/// <summary>An in-memory connection whose remote end has already sent all its data and closed its side.</summary>
internal sealed class PipeConnection : IDuplexPipe, IDisposable
{
    private readonly Pipe _input = new(new(pauseWriterThreshold: 0));
    private readonly Pipe _output = new(new(pauseWriterThreshold: 0));

    public PipeConnection(byte[] sent)
    {
        _input.Writer.Write(sent);
        _input.Writer.Complete();
        Context = new DefaultConnectionContext("fuzzing", this, this);
    }

    public DefaultConnectionContext Context { get; }

    public PipeReader Input => _input.Reader;

    public PipeWriter Output => _output.Writer;

    /// <summary>Returns the data that the member has sent.</summary>
    public byte[] ReadOutput()
    {
        _output.Writer.Complete();
        return _output.Reader.TryRead(out var read) ? read.Buffer.ToArray() : [];
    }

    public void Dispose()
    {
        _input.Reader.Complete();
        _output.Reader.Complete();
    }
}
