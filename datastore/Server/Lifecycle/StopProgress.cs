// SPDX-License-Identifier: Apache-2.0

namespace Raft.Server.Lifecycle;

/// <summary>Tells the log where a stop hangs. Thread-safe.</summary>
internal sealed class StopProgress
{
    /// <summary>What the stop is doing, such as "saving the store".</summary>
    public string Step
    {
        get => Volatile.Read(ref field);
        set => Volatile.Write(ref field, value);
    } = "beginning";
}
