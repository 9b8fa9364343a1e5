// SPDX-License-Identifier: Apache-2.0

namespace Raft.Node.Inputs;

/// <summary>An input to the event loop, such as a message or a request. Any thread can post it to the <see cref="Inbox"/>.</summary>
internal abstract class Input
{
    /// <summary>Maximum total size of the entries that this input can append to the log, in bytes.</summary>
    public virtual int Bytes => 0;

    /// <summary>
    /// Whether the sender waits for a log write in any case, so that its thread may perform that write. A client's thread must not, because
    /// a stalled disk would hold its call beyond any timeout.
    /// </summary>
    public virtual bool AwaitsLog => false;

    /// <summary>Processes the input. Only the event loop calls this method.</summary>
    public abstract void Process();

    /// <summary>Called instead of <see cref="Process"/> after the member has stopped.</summary>
    public virtual void Reject(NodeError error)
    {
    }
}
