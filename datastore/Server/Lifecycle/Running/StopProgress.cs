// SPDX-License-Identifier: Apache-2.0

namespace Raft.Server.Lifecycle.Running;

/// <summary>Records the current step of a stop, which is logged if the stop hangs. Thread-safe.</summary>
internal sealed class StopProgress
{
    /// <summary>A phrase such as "saving the store".</summary>
    public string Step
    {
        get => Volatile.Read(ref field);
        set => Volatile.Write(ref field, value);
    } = "beginning";
}
